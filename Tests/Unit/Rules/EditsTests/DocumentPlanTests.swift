import JSON
import Jute
import Replica
import Simulation
import TestSupport
import Testing
import ZnodeTree

@testable import APITypes
@testable import Edits

@Suite struct DocumentPlanTests {
    @Test func `a plan gives its document, and a second plan is empty`() throws {
        var (random, world) = (SeededGenerator(seed: 1), Planning())
        for _ in 0..<200 {
            var fresh = Planning()
            let json = randomDocument(&random)
            try fresh.write(json, merges: false)
            // A folder's own value leaves no place for the note about a null.
            if problem({ try world.write(json, merges: false) }) == .hasOwnValue { world = fresh }
            #expect(world.text == fresh.text)
            #expect(try world.plan(json, merges: false).operations.isEmpty)
        }
    }

    @Test func `an outdated patch is refused, or does what a new plan would do`() throws {
        var (random, world, accepted) = (SeededGenerator(seed: 2), Planning(), 0)
        for _ in 0..<1_500 {
            let (before, own, rival) = (
                world.text, randomDocument(&random), randomDocument(&random)
            )
            guard let outdated = try? world.plan(own), (try? world.write(rival)) != nil,
                let current = try? world.plan(own)
            else { continue }
            do { try world.commit(outdated.write) } catch { continue }
            accepted += 1
            #expect(outdated.operations == current.operations, "\(before), \(rival), \(own)")
        }
        #expect((300..<1_200).contains(accepted))
    }

    @Test(arguments: [
        #"{"k":1}"#, #"{"a":2,"b":2}"#, #"{"f":{"k":1},"a":null}"#, #"{"g":{"k":1}}"#,
    ])
    func `a patch does not collide with other keys`(json: String) throws {
        var world = Planning()
        try world.write(#"{"a":1,"b":1,"c":1,"f":{"a":1},"g":{".":"own","a":1}}"#)
        let edit = try world.plan(json)
        try world.write(#"{"c":2,"new":1,"f":{"a":2,"new":1},"g":{"a":2,"new":1}}"#)
        #expect(try world.plan(json).planTag == edit.planTag)
        try world.commit(edit.write)
    }

    @Test(arguments: [#"{"f":null}"#, #"{"f":1}"#], [#"{"f":{"g":{"a":2}}}"#, #"{"f":{"b":1}}"#])
    func `a folder that goes is guarded as a whole`(json: String, rival: String) throws {
        var world = Planning()
        try world.write(#"{"f":{"g":{"a":1}}}"#)
        let edit = try world.plan(json)
        try world.write(rival)
        #expect(try world.plan(json).planTag != edit.planTag)
        #expect(throws: WriteOutcome.Refusal.self) { try world.commit(edit.write) }
    }

    @Test func `a document cannot grow past its limit, but can shrink from there`() throws {
        var world = Planning()
        #expect(problem { try world.plan(flatDocument(0..<20_001)) } == .documentTooLarge)
        try world.write(flatDocument(0..<19_999))
        #expect(problem { try world.plan(#"{"a":1,"b":1}"#) } == .documentTooLarge)
        for edit in try ["a", "b", "c"].map({ try world.plan(#"{"\#($0)":1}"#) }) {
            try world.commit(edit.write)
        }
        #expect(world.text.isEmpty)
        #expect(try world.plan("{}", merges: false).deletions.count == 20_002)
        try world.write(#"{"a":null}"#)
        try world.write(#"{"b":null}"#)
        #expect(world.text.hasPrefix(#"{"c":1"#))
    }

    @Test func `the limit of bytes holds too`() throws {
        var world = Planning()
        try world.write("{}")
        for number in 0..<16 {
            let value = [UInt8](repeating: 0x61, count: 1 << 20 - 100)
            world.tree.upsert(ZnodePath("/app/\(number)"), .persistent, data: value, acl: ACL.open)
        }
        #expect(problem { try world.plan(flatDocument(0..<100)) } == nil)
        #expect(problem { try world.plan(flatDocument(0..<1_000)) } == .documentTooLarge)
    }

    @Test func `many members below a long name are refused`() throws {
        var world = Planning()
        let path = ZnodePath("/" + String(repeating: "n", count: 400_000))
        try world.write("{}", at: path)
        #expect(
            problem { try world.plan(flatDocument(0..<100, "null"), at: path) } == .documentTooLarge
        )
    }

    @Test func `a folder that an ephemeral keeps loses its value`() throws {
        var world = Planning()
        try world.write(#"{"f":{".":"own","a":1}}"#)
        let entry = CreateOperation(path: "/app/f/e", mode: .ephemeral(sequential: false))
        try world.commit(PlannedWrite([.create(entry)]).write)
        #expect(try world.plan(#"{"f":null}"#).kept == ["/app/f/e"])
        try world.write(#"{"f":null}"#)
        #expect(world.text == #"{"f":{"e":""}}"#)
    }
}

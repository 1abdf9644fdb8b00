import JSON
import Jute
import Replica
import Simulation
import TestSupport
import Testing
import ZnodeTree

@testable import APITypes
@testable import Edits

/// A document keeps its shape and its types beside plain writes.
@Suite struct DocumentShapeTests {
    private static let mark = Array(#"{"/note":{".":"object"}}"#.utf8)

    private func text(_ race: Race, _ values: Document.Values = .exact) -> String {
        Planning(tree: race.tree, values: values).text
    }

    @Test func `an emptied folder is an object, until an empty text is written`() {
        var race = Race([.document(#"{"web":{"a":"x"}}"#), .remove("/app/web/a")])
        #expect(text(race) == #"{"web":{}}"# && text(race, .text) == #"{"web":""}"#)
        let (count, tag) = (race.commits.count, RenderedDocument("/app", in: race.tree, .text)?.tag)
        race.run(.document(#"{"web":{}}"#, merges: false))
        #expect(race.commits.count == count)
        race.run(.document(#"{"web":""}"#))
        #expect(text(race) == #"{"web":""}"#)
        #expect(RenderedDocument("/app", in: race.tree, .text)?.tag != tag)
    }

    @Test func `the undo of a new folder brings an empty text back`() throws {
        var race = Race([.document(#"{"a":""}"#), .document(#"{"a":{"b":1}}"#)])
        race.run(.undo(try #require(race.commits.last)))
        #expect(text(race) == #"{"a":""}"#)
    }

    @Test func `a change marks the top, unless it only deletes`() throws {
        var race = Race(["/app", "/app/f", "/app/f/a", "/app/b"].map { .set($0, "") })
        for json in [#"{"b":""}"#, #"{"b":null}"#] {
            race.run(.document(json))
            #expect(race.tree.value(at: "/app").isEmpty)
        }
        race.run(.document(#"{"f":{"a":1,"c":{"d":1}}}"#))
        #expect(race.tree.value(at: "/app") == Self.mark && race.tree.value(at: "/app/f").isEmpty)
        race.run(.undo(try #require(race.commits.last)))
        #expect(race.tree.value(at: "/app").isEmpty)
        race.run(.document(#"{"x":1}"#, at: .root))
        #expect(race.tree.value(at: .root).isEmpty)
    }

    @Test(arguments: [false, true])
    func `a plain write cannot replace a note`(isTransaction: Bool) throws {
        var world = Planning()
        let json = #"{"a/b":"x","pin":"1234"}"#
        try world.write(json)
        func write(_ text: [UInt8]) -> Write {
            isTransaction
                ? PlannedWrite([.setData(path: "/app", data: text, version: -1)]).write
                : .put("/app", data: text, .none, nil)
        }
        let refusal = #expect(throws: WriteOutcome.Refusal.self) {
            try world.commit(write([0x68]), as: [])
        }
        #expect(refusal?.reason == .hasNote)
        try world.commit(write([]), as: [])
        #expect(world.text == json)
        try world.commit(write(Self.mark), as: [])
        #expect(world.text == #"{"a%2Fb":"x","pin":1234}"#)
    }

    @Test func `the entries of locks are no keys`() throws {
        var world = Planning()
        let json = #"{"color":"blue","job":{}}"#
        try world.write(json)
        for lock in ["/app", "/app/color", "/app/job"] {
            world.tree.upsert(
                ZnodePath(lock + "/1__lock__0000000001"), .persistent, data: [0xFF], acl: ACL.open)
        }
        #expect(world.text == json)
        let edit = try world.plan(json, merges: false)
        #expect(edit.operations.isEmpty && edit.kept.isEmpty)
    }

    @Test(arguments: [#"{"pool":{".":22}}"#, #"{"new":{".":"x"}}"#, #"{"pool":{".":null}}"#])
    func `a lone dot needs values=exact`(json: String) throws {
        var world = Planning(statesExact: false)
        try world.write(#"{"pool":20}"#)
        #expect(problem { try world.plan(json) } == .badRequest)
        world.statesExact = true
        try world.write(json, merges: false)
        #expect(world.text == json)
    }

    @Test(arguments: [
        ("1.10", "1.1", true), ("[1.0]", "[1]", true),
        ("12345678901234567890", "12345678901234567000", true), ("1.10", "1.2", false),
        ("[1, 2]", "[1,2]", false),
    ])
    func `a number that a parser has changed is not written back`(
        old: String, new: String, isRefused: Bool
    ) throws {
        var world = Planning()
        try world.write(#"{"a":\#(old)}"#)
        for view in Document.Values.allCases {
            let tag = try #require(RenderedDocument("/app", in: world.tree, view)).tag
            var change = DocumentChange(
                path: "/app", document: try Document(json: Array(#"{"a":\#(new)}"#.utf8)),
                merges: false, ifMatch: .tags([tag]), statesExact: false)
            #expect(problem { try change.plan(world.basis) } == (isRefused ? .badRequest : nil))
            change.statesExact = true
            #expect(problem { try change.plan(world.basis) } == nil)
        }
    }
}

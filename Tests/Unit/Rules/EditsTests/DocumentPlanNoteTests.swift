import JSON
import Jute
import Replica
import Simulation
import TestSupport
import Testing
import ZnodeTree

@testable import APITypes
@testable import Edits

@Suite struct DocumentPlanNoteTests {
    var world = Planning()

    @Test
    mutating func `writes give their JSON, and writing it back changes nothing`()
        throws
    {
        var random = SeededGenerator(seed: 1)
        try world.write("{}")
        for _ in 0..<300 {
            let (before, json, merges) = (
                world.text, randomJSON(&random), Bool.random(using: &random)
            )
            if problem({ try world.plan(json, merges: merges) }) == .hasOwnValue {
                try #require((before + json).contains(#"".":"#))
                world = Planning()
                try world.write(json, merges: false)
                continue
            }
            try world.write(json, merges: merges)
            let wanted = try merges ? merged(parsed(before), parsed(json)) : parsed(json)
            let isEqual = try parsed(world.text) == wanted
            try #require(isEqual, "\(before) \(merges) \(json) \(world.text)")
            let count = try world.plan(world.text, merges: false).operations.count
            try #require(count == 0, "\(world.text)")
        }
    }

    @Test mutating func `an outdated exact patch is refused, or gives the merged document`() throws
    {
        var (random, accepted) = (SeededGenerator(seed: 2), 0)
        for _ in 0..<400 {
            let own = randomJSON(&random).replacing(#"".":"#, with: #""..":"#)
            let outdated = try world.plan(own)
            try world.write(randomJSON(&random).replacing(#"".":"#, with: #""..":"#))
            let before = world.text
            do { try world.commit(outdated.write) } catch { continue }
            accepted += 1
            let isEqual = try parsed(world.text) == merged(parsed(before), parsed(own))
            try #require(isEqual, "\(before) \(own) \(world.text)")
        }
        #expect(accepted > 10)
    }

    @Test mutating func `a note is in the tag, and counts only while its leaf fits`() throws {
        try world.write(#"{"pin":1}"#)
        let plain = RenderedDocument("/app", in: world.tree, .text)?.tag
        let hash = Digest.sha256(Array(#"{"pin":"1"}\#n"#.utf8)).hexadecimal.prefix(32)
        #expect(plain?.opaque == Array("d\(hash)".utf8))
        try world.write(#"{"pin":"1"}"#)
        #expect(RenderedDocument("/app", in: world.tree, .text)?.tag != plain)
        try world.write(#"{"pin":null}"#, merges: false)
        try world.commit(
            PlannedWrite([.setData(path: "/app/pin", data: [0x31], version: -1)]).write)
        #expect(
            world.text == #"{"pin":1}"#
                && RenderedDocument("/app", in: world.tree, .text)?.tag == plain)
    }

    @Test mutating func `the approval of a plan outlasts notes of other keys`() throws {
        let tag = try world.plan(#"{"a":"1"}"#).planTag
        try world.write(#"{"b":"2"}"#)
        #expect(try world.plan(#"{"a":"1"}"#).planTag == tag)
        #expect(try world.plan(#"{"a":1}"#).planTag != tag)
    }

    @Test mutating func `a note needs a free parent`() throws {
        try world.write(#"{".":"own","a":[1, {"x":1,"y":2}],"f":{"k":1}}"#)
        #expect(try world.plan(#"{".":"own","a":[1,{"y":2,"x":1}]}"#).operations.isEmpty)
        #expect(problem { try world.plan(#"{"b":"1"}"#) } == .hasOwnValue)
        try world.write(#"{"a":null,"f":{"k":null}}"#)
        #expect(world.text == #"{".":"own","f":{}}"#)
    }
}

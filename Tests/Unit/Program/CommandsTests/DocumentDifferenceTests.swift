import JSON
import Jute
import Testing

@testable import Commands

@Suite struct DocumentDifferenceTests {
    private func document(_ text: String) throws -> Document {
        try Document(json: Array(text.utf8))
    }

    private static let base = #"{"a":1,"d":{"x":"1","y":null}}"#

    @Test(arguments: [
        (base, "{}"),
        (#"{"a":2,"d":{"x":"1","y":null}}"#, #"{"a":2}"#),
        (#"{"a":1,"d":{"x":1}}"#, #"{"d":{"x":1,"y":null}}"#),
        (#"{"a":{"b":{}},"d":"text"}"#, #"{"a":{"b":{}},"d":"text"}"#),
        (#"{"a":1}"#, #"{"d":null}"#),
        (#"{"a":1,"d":{".":"own","x":"1","y":null}}"#, #"{"d":{".":"own"}}"#),
    ])
    func `a patch has only what differs`(edited: String, patch: String) throws {
        let difference = try DocumentDifference(from: document(Self.base), to: document(edited))
        #expect(String(decoding: difference.patch.json(), as: UTF8.self) == patch)
    }

    @Test(
        arguments: [
            (#"{"a":2,"d":{"x":"1","y":null}}"#, #"{"a":1,"d":{"z":0}}"#, []),
            (#"{"a":2,"d":{"x":"1","y":null}}"#, #"{"a":2}"#, []),
            (#"{"a":2,"d":{"x":"1","y":null}}"#, #"{"a":3}"#, ["/t/a"]),
            (#"{"a":1}"#, #"{"a":1,"d":{"x":"1","y":null,"z":0}}"#, ["/t/d"]),
            (#"{"a":1,"d":{"n":0,"x":"1","y":null}}"#, #"{"a":1}"#, ["/t/d/n"]),
            (#"{"a":1,"d":{"n":0,"x":"1","y":null}}"#, #"{"a":1,"d":5}"#, ["/t/d/n"]),
            (#"{"a":1,"d":{"x":"1"}}"#, #"{"a":1}"#, []),
        ] as [(String, String, [String])])
    func `only another change of the same key is a conflict`(
        edited: String, present: String, wanted: [String]
    ) throws {
        let base = try document(Self.base)
        let conflicts = try DocumentDifference(from: base, to: document(edited))
            .conflicts(base: base, present: document(present))
        #expect(conflicts.map { $0.label(below: "/t") } == wanted)
    }
}

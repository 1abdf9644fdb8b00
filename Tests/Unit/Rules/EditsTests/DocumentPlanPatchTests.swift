import JSON
import Jute
import Simulation
import TestSupport
import Testing
import ZnodeTree

@testable import APITypes
@testable import Edits

@Suite struct DocumentPlanPatchTests {
    private func patch(_ old: String, _ new: String, maxBytes: Int = .max) -> String? {
        MergePatch.between(Array(old.utf8), and: Array(new.utf8), maxBytes: maxBytes).map {
            String(decoding: $0.dropLast(), as: UTF8.self)
        }
    }

    @Test(arguments: [
        (#"{"a":1,"b":1.1,"c":3}"#, #"{"a":1,"b":1.10,"c":3}"#, #"{"b":1.10}"#),
        (#"{"a":1,"b":2,"c":3}"#, #"{"b":2,"d":{}}"#, #"{"d":{},"a":null,"c":null}"#),
        (#"{"f":{"a":null,"b":1}}"#, #"{"f":{"a":null,"b":2}}"#, #"{"f":{"b":2}}"#),
        (#"{"f":{"a":1}}"#, #"{"f":{}}"#, #"{"f":{"a":null}}"#),
        (#"{"f":"{"}"#, #"{"f":{"a":"{"},"g":1}"#, #"{"f":{"a":"{"},"g":1}"#),
        (#"{"a\":":"\\","b":"},\""}"#, #"{"a\":":"\\","b":""}"#, #"{"b":""}"#),
        (#"{"a":[1]}"#, #"{"a":[null, {"]": null}]}"#, #"{"a":[null, {"]": null}]}"#),
        ("{}", "{}", "{}"), (#"{"a":1}"#, #"{"a":null}"#, nil), ("{}", #"{"f":{"a":null}}"#, nil),
    ])
    func `a patch has only the change`(old: String, new: String, expected: String?) {
        #expect(patch(old, new) == expected)
    }

    @Test func `a long patch is given up`() {
        #expect(patch("{}", flatDocument(0..<100), maxBytes: 100) == nil)
        #expect(patch(flatDocument(0..<100), "{}", maxBytes: 100) == nil)
    }

    @Test(arguments: Document.Values.allCases)
    func `a patch from any earlier state gives the whole document`(values: Document.Values) throws {
        var (random, world) = (SeededGenerator(seed: 1), Planning())
        var (earlier, patched) = (["{}"], 0)
        for _ in 0..<200 {
            let (json, merges) = (randomJSON(&random), Bool.random(using: &random))
            if problem({ try world.write(json, merges: merges) }) == .hasOwnValue {
                world = Planning()
                continue
            }
            let whole = Planning(tree: world.tree, values: values).text
            for old in earlier.suffix(3) {
                guard let change = patch(old, whole) else {
                    #expect(values == .exact && whole.contains(":null"))
                    continue
                }
                #expect(
                    try merged(parsed(old), parsed(change)) == parsed(whole), "\(old) \(change)")
                patched += 1
            }
            earlier.append(whole)
        }
        #expect(patched > 200)
    }
}

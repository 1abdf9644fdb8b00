import Testing

@testable import AviaryKit

@Test func `a default fills missing keys`() throws {
    let fallback = DocumentValue.object([
        "beta": .bool(false), "db": .object(["pool": .integer(1)]),
    ])
    let tree = try JSONTree(Array(#"{"beta":true,"db":{"host":"a"}}"#.utf8)).fillingDefaults(
        from: JSONTree(default: fallback))
    #expect(tree.json == #"{"beta":true,"db":{"host":"a","pool":1}}"#)
}

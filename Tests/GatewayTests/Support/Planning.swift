import JSON
import Jute
import Replica
import Simulation
import ZnodeTree

@testable import Gateway

/// A tree on which plans are carried out, without a node.
struct Planning {
    var tree = DataTree()
    var values = Document.Values.text

    var basis: PlanBasis { PlanBasis(tree: tree, credentials: Credentials(role: .owner)) }
    /// The document `/app`.
    var text: String {
        String(decoding: Rendering("/app", in: tree, values)?.body.dropLast() ?? [], as: UTF8.self)
    }

    func plan(_ json: String, merges: Bool = true, at path: ZnodePath = "/app") throws -> Edit {
        try DocumentChange(
            path: path, document: Document(json: Array(json.utf8), isExact: values == .exact),
            merges: merges,
            ifMatch: merges || tree.find(path) == nil ? nil : .any, values: values
        ).plan(basis)
    }

    mutating func commit(_ write: Write, as identities: [Identity] = []) throws {
        var rehearsal = Rehearsal(on: tree, for: Caller(identities: identities), extraBytes: 0)
        try rehearsal.run(write)
        tree = rehearsal.finish()
    }

    mutating func write(_ json: String, merges: Bool = true, at path: ZnodePath = "/app") throws {
        try commit(plan(json, merges: merges, at: path).write)
    }
}

/// A document or patch with few names, so that two of them often meet.
func randomDocument(_ random: inout SeededGenerator, depth: Int = 0) -> String {
    var members = Int.random(in: 0..<4, using: &random) == 0 ? [#"".":"own""#] : []
    for name in ["a", "b", "c"] where Bool.random(using: &random) {
        let kind = Int.random(in: 0..<(depth < 2 ? 7 : 4), using: &random)
        let value =
            kind < 4
            ? ["null", #""""#, "1", "2345"][kind] : randomDocument(&random, depth: depth + 1)
        members.append(#""\#(name)":\#(value)"#)
    }
    return "{\(members.joined(separator: ","))}"
}

/// `{"k0":value,"k1":value,…}`.
func flatDocument(_ numbers: Range<Int>, _ value: String = "1", prefix: String = "k") -> String {
    "{" + numbers.map { #""\#(prefix)\#($0)":\#(value)"# }.joined(separator: ",") + "}"
}

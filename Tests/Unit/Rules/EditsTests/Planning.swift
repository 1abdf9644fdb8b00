import JSON
import Jute
import Replica
import Simulation
import ZnodeTree

@testable import APITypes
@testable import Access
@testable import Edits

/// A tree on which plans are carried out, without a node.
struct Planning {
    var tree = DataTree()
    var values = Document.Values.exact
    var statesExact = true

    var basis: PlanningContext {
        PlanningContext(tree: tree, credentials: Credentials(role: .owner))
    }
    /// The document `/app`.
    var text: String {
        String(
            decoding: RenderedDocument("/app", in: tree, values)?.body.dropLast() ?? [],
            as: UTF8.self)
    }

    func plan(_ json: String, merges: Bool = true, at path: ZnodePath = "/app") throws -> Edit {
        try DocumentChange(
            path: path, document: Document(json: Array(json.utf8)),
            merges: merges,
            ifMatch: merges || tree.find(path) == nil ? nil : .any, statesExact: statesExact
        ).plan(basis)
    }

    mutating func commit(_ write: Write, as identities: [Identity] = [.restorer]) throws {
        var dryRun = DryRun(on: tree, for: Caller(identities: identities), extraBytes: 0)
        try dryRun.run(write)
        tree = dryRun.finish()
    }

    mutating func write(_ json: String, merges: Bool = true, at path: ZnodePath = "/app") throws {
        try commit(plan(json, merges: merges, at: path).write)
    }
}

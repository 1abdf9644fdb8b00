import APITypes
import Access
package import HTTPServer
import JSON
import Jute
package import Replica
import Routes
import ZnodeTree

/// What a committed write of znodes has done. The first answer and the answers to copies of the
/// request are all made from a receipt, so they are equal.
package struct WriteReceipt: Sendable {
    /// A change without its data and ACLs. These can be far larger than the request, and a receipt
    /// may wait in a queue.
    struct Effect: Sendable {
        let kind: Change.Kind
        let path: ZnodePath
        let state: ZnodeState
    }

    let kind: KeyRecord.Kind
    let zxid: Zxid
    let usedVersionCheck: Bool
    /// The changes of the client's znodes, in their order, as far as the answer shows them.
    private let changes: [Effect]
    /// The operations of a transaction. Without them, the answer has no results for checks.
    var steps: [TransactionStep]?
    /// The ephemerals that an undo has left out. The history lacks them, so the answer to a copy of
    /// the request does too.
    var skipped: [ZnodePath] = []
    /// The state that a copy has read. The history lacks it too.
    var sourceZxid: Zxid?
    /// Whether results have no status and stat. For transactions that the node has planned.
    private var isBrief = false

    init(_ kind: KeyRecord.Kind, zxid: Zxid, usedVersionCheck: Bool, changes: [Change]) {
        self.kind = kind
        self.zxid = zxid
        self.usedVersionCheck = usedVersionCheck
        let shown: ArraySlice<Change> =
            switch kind {
            // Earlier changes create parents, or delete the ephemeral that the write replaces.
            case .value: changes.suffix(1)
            case .transaction: changes.drop { $0.path.isAtOrBelow(SystemPath.outcomes) }
            case .deletion, .cancelled: []
            }
        self.changes = shown.map {
            Effect(kind: $0.kind, path: $0.path, state: ZnodeState($0.znode))
        }
    }

    package init(_ write: Write, _ committed: WriteOutcome.Committed) {
        self.init(
            write.recordKind, zxid: committed.zxid, usedVersionCheck: committed.usedVersionCheck,
            changes: committed.changes)
        if case .transaction(let steps) = write { self.steps = steps }
    }

    /// The change of the znode whose value or ACL was written.
    var written: Effect? { kind == .value ? changes.last : nil }

    var status: Int { kind == .deletion ? 204 : written?.kind == .created ? 201 : 200 }

    /// Tokens with the same name share their keys, but may have different subtrees.
    func requireSubtrees(of credentials: Credentials) throws(Problem) {
        if changes.allSatisfy({ credentials.role(at: $0.path) >= .read }) { return }
        var problem = Problem(.forbidden, "This key belongs to a write outside your subtrees.")
        problem.outcome = .unknown
        throw problem
    }

    /// The size of one operation's result, roughly.
    static let resultBytes = 512

    /// The size of the body, roughly.
    var bodyBytes: Int {
        written.map { 448 + $0.path.bytes.count }
            ?? (isBrief ? 64 : Self.resultBytes) * (steps?.count ?? changes.count + skipped.count)
    }

    /// Writes the members of the body.
    func write(to json: inout JSONWriter) {
        let written = written
        if let written { json.member("path", written.path) }
        json.member("zxid", zxid)
        if let written { json.member("stat", written.state) }
        guard kind == .transaction else { return }
        if isBrief {
            json.member("sourceZxid", ifPresent: sourceZxid)
            if !skipped.isEmpty { json.member("skipped", skipped) }
            return json.objects("results", elements: changes) { json, change in
                let names: [Change.Kind: String] = [
                    .created: "create", .deleted: "delete", .aclChanged: "acl",
                ]
                json.member("op", names[change.kind] ?? "set")
                json.member("path", change.path)
            }
        }
        // Each operation has made one change besides its parents, unless it is a check.
        var remaining = changes[...]
        json.array("results") { json in
            for step in steps ?? [] {
                if step.createsParents, let parent = step.operation.path?.parent {
                    remaining = remaining.drop { parent.isAtOrBelow($0.path) }
                }
                if case .check(let path, _) = step.operation {
                    Self.write(.check, path: path, state: nil, to: &json)
                } else if let change = remaining.popFirst() {
                    Self.write(change, to: &json)
                }
            }
            // After the client's operations, the rest are the notes that the node has added.
            for change in remaining where steps == nil { Self.write(change, to: &json) }
        }
    }

    private static func write(_ change: Effect, to json: inout JSONWriter) {
        switch change.kind {
        case .created: write(.create, path: change.path, state: change.state, to: &json)
        case .dataChanged, .aclChanged:
            write(.set, path: change.path, state: change.state, to: &json)
        case .deleted: write(.delete, path: change.path, state: nil, to: &json)
        }
    }

    private static func write(
        _ kind: TransactionRequest.Kind, path: ZnodePath, state: ZnodeState?,
        to json: inout JSONWriter
    ) {
        json.object { json in
            json.member("op", kind.rawValue)
            json.member("path", path)
            json.member("status", kind.successStatus)
            json.member("stat", ifPresent: state)
        }
    }
}

extension WriteReceipt {
    /// The answer to a committed write of znodes.
    package func response(to call: Call) -> HTTPResponse {
        if kind == .deletion { return call.noContent(zxid: zxid) }
        if !isBrief, call.match.traits.contains(.planned) {
            var brief = self
            brief.isBrief = true
            return brief.response(to: call)
        }
        let tag = written.map {
            ($0.kind == .aclChanged ? $0.state.aclTag : .raw(mzxid: zxid)).named(call.ensemble)
        }
        var response = call.json(
            status: status, zxid: zxid, tag: tag,
            reserving: bodyBytes, write)
        if let created = written, created.kind == .created {
            let address = created.path.urlPath(below: "/v1/znodes")
            // Leave out a very long URL, because some clients do not accept such a long header
            // field. The body has the path too.
            if address.count <= 8_000 { response.headers.add("Location", bytes: address) }
        }
        if usedVersionCheck { response.headers.add("Aviary-Condition", "version") }
        return response
    }
}

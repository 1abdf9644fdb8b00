package import APITypes
import JSON
import Jute
import Replica
package import ZnodeTree

/// Who was allowed to read a value that a plan writes, and that its client has not typed.
///
/// - Source: docs/internals/secrets.md, "Writing".
package struct Origin: Sendable {
    /// Each of these has protected it. No other client may become able to read it.
    var acls: [[ACL]] = []
    /// Whether it comes from outside the public subtrees, and goes into one.
    var wasPrivate: Bool = false
    /// Whether the ACLs are those of its new place. The znode must then not be open even if it is empty,
    /// because its children would inherit that.
    var isOfPlace: Bool = false
    /// The refusal's text.
    let explanation: String

    fileprivate func allows(_ acl: [ACL]) -> Bool {
        (acl.protects || !wasPrivate) && acls.allSatisfy { acl.readers(beyond: $0).isEmpty }
    }
}

extension [UInt8] {
    /// Notes and empty values are no secrets.
    var mayBeSecret: Bool { !isEmpty && DocumentNote(self) == nil }
}

extension PlannedChange {
    /// The one rule for planned writes: no value gets a reader that its origin has refused, not even
    /// between two transactions.
    package func requireNoExposure(in tree: DataTree) throws(Problem) {
        let origins = origins
        if origins.isEmpty { return }
        var acls: [ZnodePath: [ACL]] = [:]
        for operation in writes.lazy.flatMap(\.operations) {
            guard let path = operation.path, let origin = origins[path] else { continue }
            var value: [UInt8] = []
            switch operation {
            case .create(let create): (value, acls[path]) = (create.data ?? [], create.acl)
            case .setData(_, let data, _) where data ?? [] != tree.value(at: path):
                value = data ?? []
            case .setACL(_, let acl, _): acls[path] = acl
            default: continue
            }
            guard origin.isOfPlace || value.mayBeSecret else { continue }
            if !origin.allows(acls[path] ?? tree.acl(of: path) ?? ACL.open) {
                throw Problem(.openACL, origin.explanation, path: path)
            }
        }
    }
}

extension PlannedWrite {
    fileprivate var operations: [Operation] {
        switch write {
        case .transaction(let steps): steps.map(\.operation)
        case .setACL(let path, let acl, _): [.setACL(path: path, acl: acl, version: -1)]
        default: []
        }
    }
}

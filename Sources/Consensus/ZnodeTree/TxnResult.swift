package import Jute

/// A change of one znode, with all data that an event needs. The log does not have all of these
/// data. For example, it lacks the stats and the replaced values.
package struct Change: Equatable, Sendable {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case created, dataChanged, aclChanged, deleted

        /// Whether such a change has a `parent`.
        package var changesParent: Bool { self == .created || self == .deleted }
    }

    package var kind: Kind
    package var path: ZnodePath
    /// The index of the operation in a multi, or of the path in a closeSession.
    package var position: Int32
    /// The znode after the change; for a deletion, before it.
    package var znode: ZnodeAttributes
    /// The new data after a creation or a change of data; nil if the data are null, and for other
    /// kinds of change.
    package var data: [UInt8]?
    /// The parent after a creation or a deletion.
    package var parent: ZnodeAttributes?
    /// The replaced values, with which the change can be undone.
    package var replaced: Replaced

    /// The earlier values that the change itself does not contain.
    package struct Replaced: Equatable, Sendable {
        /// The stat of the znode before a change of its data or ACL.
        package var stat: Stat?
        /// The data before a change of data or a deletion; nil if the data were null, and for other
        /// kinds of change.
        package var data: [UInt8]?
        /// The ACL before a change of the ACL.
        package var acl: [ACL]?
        /// The stat of the parent before a creation or a deletion.
        package var parent: Stat?
    }

    package init(
        kind: Kind, path: ZnodePath, position: Int32, znode: ZnodeAttributes,
        data: [UInt8]? = nil, parent: ZnodeAttributes? = nil, replaced: Replaced = Replaced()
    ) {
        self.kind = kind
        self.path = path
        self.position = position
        self.znode = znode
        self.data = data
        self.parent = parent
        self.replaced = replaced
    }

    /// The znode before the change; nil if there was none.
    package var znodeBefore: ZnodeAttributes? {
        switch kind {
        case .created: nil
        case .deleted: znode
        case .dataChanged, .aclChanged:
            ZnodeAttributes(
                stat: replaced.stat ?? znode.stat, mode: znode.mode,
                acl: replaced.acl ?? znode.acl)
        }
    }

    /// The parent before a creation or a deletion.
    package var parentBefore: ZnodeAttributes? {
        parent.map {
            ZnodeAttributes(stat: replaced.parent ?? $0.stat, mode: $0.mode, acl: $0.acl)
        }
    }
}

/// The state of a znode at one time, without its data.
package struct ZnodeAttributes: Equatable, Sendable {
    package var stat: Stat
    package var mode: ZnodeMode
    package var acl: [ACL]

    package init(stat: Stat, mode: ZnodeMode, acl: [ACL]) {
        self.stat = stat
        self.mode = mode
        self.acl = acl
    }
}

package struct OperationResult: Equatable, Sendable {
    /// The operation's type. If a multi has failed, it is `.error` for all its operations.
    package var type: OperationCode
    package var code: ErrorCode
    /// The path of a created znode.
    package var path: ZnodePath?
    /// The stat after a create, setData or setACL.
    package var stat: Stat?
}

package struct TxnResult: Equatable, Sendable {
    package var header: TxnHeader
    /// One result for each operation of a multi; otherwise exactly one.
    package var results: [OperationResult] = []
    package var changes: [Change] = []
    /// Whether the tree's digest is equal to the digest in the record; nil if the record has none.
    /// Not meaningful while the log is replayed over a fuzzy snapshot.
    package var digestMatches: Bool?
    /// See `TxnRecord.author`.
    package var author: String?
    package var purpose: Purpose?

    package var zxid: Zxid { header.zxid }

    /// Whether the transaction has changed this znode; with a `kind`, in this way.
    package func hasChanged(_ path: ZnodePath, kind: Change.Kind? = nil) -> Bool {
        // A search through the elements would copy each change, which is slow.
        changes.indices.contains { index in
            changes[index].path == path && (kind == nil || changes[index].kind == kind)
        }
    }

    /// The error of the transaction, or `.ok`. In a failed multi, all operations except the failed
    /// one have the code `.ok` or `.runtimeInconsistency`. These codes are skipped.
    package var error: ErrorCode {
        results.first { $0.code != .ok && $0.code != .runtimeInconsistency }?.code ?? .ok
    }
}

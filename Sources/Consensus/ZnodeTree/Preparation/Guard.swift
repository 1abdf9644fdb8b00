package import Jute

/// A condition that ZooKeeper does not have. It is sent as a check with version -1 and the path
/// `/aviary/guard/<field>/<zxid>/<path>`. The condition is true if the field `<field>` in the stat
/// of the znode `/<path>` is equal to `<zxid>`. If `<field>` is `unchanged`, the condition is true
/// if no transaction after `<zxid>` has created, changed or deleted anything at or below `/<path>`.
///
/// An Aviary leader turns this condition into an ordinary version check of `/<path>`. A setACL
/// cannot be in a multi with a check. So a setACL with a guard has the guard's path as its own
/// path, and the leader turns it into a setACL of `/<path>`.
///
/// A ZooKeeper leader does not know guards. It finds no znode with this path, and refuses the
/// write. An Aviary leader never creates a znode with such a path, so that a ZooKeeper leader
/// always refuses guards.
struct Guard: Equatable {
    enum Field: String {
        case mzxid, czxid, pzxid, unchanged
    }

    let field: Field
    let zxid: Zxid
    /// The znode that the condition is about.
    let path: ZnodePath

    private static let unchanged = SystemPath.guards.appending(Field.unchanged.rawValue.utf8)

    /// Whether the path is reserved for guards, so that no znode may be created there.
    static func isReserved(_ path: ZnodePath) -> Bool {
        path.isAtOrBelow(SystemPath.guards)
    }

    /// Whether an operation is a guard with `unchanged`. Checking such a guard can take
    /// milliseconds, so a multi may have only one.
    static func needsHistory(_ operation: Operation) -> Bool {
        if case .check(let path, _) = operation {
            path.isAtOrBelow(unchanged)
        } else {
            false
        }
    }

    /// Reads the path of a check or of a setACL.
    ///
    /// - Parameters:
    ///   - path: The path of the operation. If this path is not reserved, the result is nil.
    ///   - version: The version of the check; -1 for a setACL.
    /// - Throws: `.badArguments` for a reserved path that is not a valid guard.
    init?(_ path: ZnodePath, version: Int32) throws(ErrorCode) {
        guard Guard.isReserved(path) else { return nil }
        let parts = path.bytes.dropFirst(SystemPath.guards.bytes.count + 1).split(
            separator: UInt8(ascii: "/"), maxSplits: 2, omittingEmptySubsequences: false)
        // Refuse a long field, because comparing text with many combining characters takes seconds.
        guard version == -1, parts.count >= 2, parts[0].count <= 16,
            let field = Field(rawValue: String(decoding: parts[0], as: UTF8.self)),
            let zxid = UInt64(String(decoding: parts[1], as: UTF8.self), radix: 16),
            parts[1].elementsEqual(hexadecimal(zxid).utf8)
        else { throw .badArguments }
        self.field = field
        self.zxid = Zxid(rawValue: Int64(bitPattern: zxid))
        self.path = parts.count == 3 ? ZnodePath.root.appending(parts[2]) : .root
    }

    /// Evaluates the condition.
    ///
    /// - Parameters:
    ///   - znode: The znode after all outstanding changes.
    ///   - outstanding: The recent changes.
    ///   - identities: Those of the request; see `Identity.sparing`.
    /// - Returns: Whether the condition is true. False if the zxid is so old that this is unknown.
    func holds(
        for znode: SpeculativeZnode, _ outstanding: OutstandingChanges, _ identities: [Identity]
    ) -> Bool {
        switch field {
        case .mzxid: znode.stat.mzxid == zxid.rawValue
        case .czxid: znode.stat.czxid == zxid.rawValue
        case .pzxid: znode.stat.pzxid == zxid.rawValue
        case .unchanged:
            outstanding.isUnchanged(
                path, since: zxid, isLeaf: znode.isEphemeral,
                spared: Identity.spared(by: identities))
        }
    }
}

extension Identity {
    private static let sparingScheme: String = "spared"
    /// Each identity makes the checks of ACLs slower.
    package static let maxSpared: Int = 64

    /// Tells the leader that a guard with `unchanged` is not about ephemerals, or about these subtrees.
    /// No client can prove these identities.
    package static func sparing(_ subtrees: [ZnodePath]) -> [Identity] {
        let paths = subtrees.prefix(maxSpared).map { String(decoding: $0.bytes, as: UTF8.self) }
        return ([""] + paths).map { Identity(scheme: sparingScheme, id: $0) }
    }

    /// Nil if the guard is about all znodes.
    fileprivate static func spared(by identities: [Identity]) -> [ZnodePath]? {
        let paths = identities.filter { $0.scheme == sparingScheme }.map(\.id)
        return paths.isEmpty
            ? nil : paths.filter { !$0.isEmpty }.map { ZnodePath(bytes: Array($0.utf8)) }
    }
}

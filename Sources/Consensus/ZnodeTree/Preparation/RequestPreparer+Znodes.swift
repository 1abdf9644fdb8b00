import Jute

/// The checks of each operation.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Order of checks".
extension RequestPreparer {
    // MARK: create

    mutating func create(
        _ operation: CreateOperation, request: Request, in tree: DataTree
    ) throws(ErrorCode) -> Txn {
        let mode = try txnMode(of: operation, tree)
        try requireSession(request)
        let session = request.input.session
        let isEphemeral = mode == .ordinary(ephemeral: true, create2: operation.code == .create2)
        if isEphemeral, !isLive(session, in: tree) { throw .sessionExpired }
        guard let slash = operation.path.lastSlash, !operation.path.bytes.contains(0) else {
            throw .badArguments
        }
        let stated =
            operation.acl == ACL.inherited
            ? nil : try AccessPolicy.resolve(operation.acl, for: request.input.identities)
        let parentPath = operation.path.bytes[..<slash]
        var parent = try znode(at: parentPath, tree)
        let acl = stated ?? (parent.acl.isEmpty ? ACL.open : parent.acl)
        try require(.create, on: parent, request)

        var path = operation.path
        var number = parent.stat.cversion
        if operation.mode.isSequential {
            number = try nextSequenceNumber(after: operation.path, in: parent, request, tree)
            // The counter stays at its last number, so two waiting clients would both be the first.
            guard number < .max || request.input.identities.contains(.orderedByCreation) else {
                throw .badArguments
            }
            path.appendSequence(number)
        } else if let restored = path.sequenceNumber, request.input.identities.contains(.restorer) {
            number = max(number, restored)
        }
        guard path.isValid, !Guard.isReserved(path) else { throw .badArguments }
        guard outstanding.znode(at: path.bytes[...], over: tree) == nil else { throw .nodeExists }
        guard !parent.isEphemeral else { throw .noChildrenForEphemerals }
        try requireCapacity(for: path, in: tree)
        try chargeQuota(znodes: 1, bytes: operation.data?.count ?? 0, at: path, request, tree)
        if Quotas.isStatsZnode(path) {
            // Every member will count the znodes of the quota.
            try throttleSlowWork(request)
            countSlowWork(steps: tree.nodeCount + outstanding.count, perMillisecond: 15_000)
        }
        if isEphemeral {
            // Refuse the ephemeral if the session's closeSession would be too long for a record.
            let others = outstanding.ephemeralPathBytes(of: session, over: tree)
            let closing = TxnHeader.size + 4 + others + 4 + path.bytes.count + TxnDigest.size
            guard closing <= juteMaximumLength else { throw .marshallingError }
        }

        let txn = CreateTxn(
            path: path, data: operation.data, acl: acl, mode: mode,
            parentCVersion: number &+ 1)
        let old = parent
        parent.numChildren += 1
        // When the cversion of the parent has reached its largest value, it does not change any
        // more, and pzxid does not change either. `DataTree` does the same.
        if txn.parentCVersion > parent.stat.cversion {
            parent.stat.cversion = txn.parentCVersion
            parent.stat.pzxid = request.zxid.rawValue
        }
        outstanding.set(parentPath, from: old, to: parent)
        let znode = SpeculativeZnode(
            stat: StoredStat(
                createdBy: request.zxid, at: request.time,
                owner: mode.ephemeralOwner(session: session)),
            numChildren: 0, dataLength: operation.data.map { Int32($0.count) } ?? -1,
            contentCRC: ZnodeStore.contentCRC(path: path.bytes, data: operation.data),
            acl: acl, isSystem: ZnodeStore.isBelowZookeeper(path.bytes))
        outstanding.set(path.bytes[...], from: nil, to: znode)
        return .create(txn)
    }

    /// The number of a new sequential znode. The parent's counter may be lower than the numbers of
    /// existing children, for example if the parent and its children were restored.
    ///
    /// - Throws: `.throttledOp` if the search takes too long. The next request continues it.
    private mutating func nextSequenceNumber(
        after prefix: ZnodePath, in parent: SpeculativeZnode, _ request: Request, _ tree: DataTree
    ) throws(ErrorCode) -> Int32 {
        var number = parent.stat.cversion
        if let taken = takenNumbers[prefix], taken.parent == parent.stat.czxid {
            number = max(number, taken.below)
        }
        var (steps, countedSteps) = (0, 0)
        defer {
            if steps > Self.maxSearchSteps {
                let bytes = takenNumbers.keys.reduce(0) { $0 + $1.bytes.count }
                if takenNumbers.count >= Self.maxTakenNumbers || bytes > 4 << 20 {
                    takenNumbers = [:]
                }
                takenNumbers[prefix] = (below: number, parent: parent.stat.czxid)
            }
        }
        // It takes longer to look up a long path.
        let stepsForNumber = 1 + prefix.bytes.count / 64
        while number < .max {
            var path = prefix
            path.appendSequence(number)
            guard outstanding.znode(at: path.bytes[...], over: tree) != nil else { break }
            number += 1
            steps += stepsForNumber
            guard steps > Self.maxSearchSteps else { continue }
            try throttleSlowWork(request)
            countSlowWork(steps: steps - countedSteps, perMillisecond: 1_500)
            countedSteps = steps
        }
        return number
    }

    private func txnMode(
        of operation: CreateOperation, _ tree: DataTree
    ) throws(ErrorCode) -> CreateTxn.Mode {
        switch operation.mode {
        case .persistent:
            return .ordinary(ephemeral: false, create2: operation.code == .create2)
        case .ephemeral:
            return .ordinary(ephemeral: true, create2: operation.code == .create2)
        case .container:
            return .container
        case .ttl(let milliseconds, _):
            guard tree.options.extendedTypes else { throw .unimplemented }
            guard (1...ZnodeMode.maxTTL).contains(milliseconds) else { throw .badArguments }
            return .ttl(milliseconds: milliseconds)
        }
    }

    // MARK: delete

    mutating func delete(
        _ path: ZnodePath, version: Int32, request: Request, in tree: DataTree
    ) throws(ErrorCode) -> Txn {
        try requireSession(request)
        let parentPath = try parentOfDeletable(path)
        let parent = try znode(at: parentPath, tree)
        try require(.delete, on: parent, request)
        let znode = try znode(at: path.bytes[...], tree)
        if znode.acl.guardsDeletion { try require(.delete, on: znode, request) }
        _ = try nextVersion(after: znode.stat.version, expected: version)
        guard znode.numChildren == 0 else { throw .notEmpty }
        try chargeQuota(znodes: -1, bytes: -Int(max(0, znode.dataLength)), at: path, request, tree)
        remove(path, znode: znode, from: parentPath, request: request, in: tree)
        return .delete(path: path, container: false)
    }

    /// Deletes an empty container or an expired TTL znode. Checks again that it is still empty and
    /// expired.
    mutating func deleteContainer(
        _ path: ZnodePath, request: Request, in tree: DataTree
    ) throws(ErrorCode) -> Txn {
        guard request.input.isLeaderInternal else { throw .unimplemented }
        let parentPath = try parentOfDeletable(path)
        let znode = try znode(at: path.bytes[...], tree)
        guard znode.numChildren == 0 else { throw .notEmpty }
        let mode = ZnodeMode(
            owner: znode.stat.ephemeralOwner, extendedTypes: tree.options.extendedTypes)
        guard mode.isExpired(znode.stat, now: request.time) else { throw .badVersion }
        remove(path, znode: znode, from: parentPath, request: request, in: tree)
        return .delete(path: path, container: true)
    }

    /// The path of the parent. Throws for the built-in znodes, which cannot be deleted.
    private func parentOfDeletable(_ path: ZnodePath) throws(ErrorCode) -> ArraySlice<UInt8> {
        guard let slash = path.lastSlash, !path.bytes.contains(0),
            !SystemPath.builtIn.contains(path)
        else { throw .badArguments }
        return path.bytes[..<slash]
    }

    private mutating func remove(
        _ path: ZnodePath, znode: SpeculativeZnode, from parentPath: ArraySlice<UInt8>,
        request: Request, in tree: DataTree
    ) {
        if let old = outstanding.znode(at: parentPath, over: tree) {
            var parent = old
            parent.numChildren -= 1
            parent.stat.pzxid = max(parent.stat.pzxid, request.zxid.rawValue)
            outstanding.set(parentPath, from: old, to: parent)
        }
        outstanding.set(path.bytes[...], from: znode, to: nil)
    }

    // MARK: setData, setACL, check

    mutating func setData(
        _ path: ZnodePath, data: [UInt8]?, version: Int32, request: Request,
        in tree: DataTree
    ) throws(ErrorCode) -> Txn {
        try requireSession(request)
        guard path.isValid else { throw .badArguments }
        let old = try znode(at: path.bytes[...], tree)
        try require(.write, on: old, request)
        try requireCapacity(for: path, in: tree)
        let growth = (data?.count ?? 0) - Int(max(0, old.dataLength))
        try chargeQuota(znodes: 0, bytes: growth, at: path, request, tree)
        var znode = old
        znode.stat.version = try nextVersion(after: old.stat.version, expected: version)
        znode.stat.mzxid = request.zxid.rawValue
        znode.stat.mtime = request.time
        znode.dataLength = data.map { Int32($0.count) } ?? -1
        znode.contentCRC = ZnodeStore.contentCRC(
            path: path.isRoot ? [] : path.bytes, data: data)
        outstanding.set(path.bytes[...], from: old, to: znode)
        return .setData(path: path, data: data, version: znode.stat.version)
    }

    mutating func setACL(
        _ path: ZnodePath, acl: [ACL], version: Int32, request: Request, in tree: DataTree
    ) throws(ErrorCode) -> Txn {
        try requireSession(request)
        // A setACL cannot be in a multi with a check, so its path may contain a condition.
        let condition = try Guard(path, version: -1)
        let subject = condition?.path ?? path
        guard subject.isValid else { throw .badArguments }
        let resolved = try AccessPolicy.resolve(acl, for: request.input.identities)
        let old = try znode(at: subject.bytes[...], tree)
        try require(.admin, on: old, request)
        if let condition, !condition.holds(for: old, outstanding, request.input.identities) {
            throw .badVersion
        }
        var znode = old
        znode.stat.aversion = try nextVersion(after: old.stat.aversion, expected: version)
        znode.acl = resolved
        outstanding.set(subject.bytes[...], from: old, to: znode)
        return .setACL(path: subject, acl: resolved, version: znode.stat.aversion)
    }

    mutating func check(
        _ path: ZnodePath, version: Int32, request: Request, in tree: DataTree
    ) throws(ErrorCode) -> Txn {
        try requireSession(request)
        let condition = try Guard(path, version: version)
        let subject = condition?.path ?? path
        guard subject.isValid else { throw .badArguments }
        let znode = try znode(at: subject.bytes[...], tree)
        do throws(ErrorCode) {
            try require(.read, on: znode, request)
        } catch {
            // A client that is allowed to write but not to read can still use a condition. The
            // condition tells the client only whether the write succeeds.
            guard condition != nil else { throw error }
            try require(.write, on: znode, request)
        }
        if let condition, !condition.holds(for: znode, outstanding, request.input.identities) {
            throw .badVersion
        }
        let next = try nextVersion(after: znode.stat.version, expected: version)
        return .check(path: subject, version: next)
    }

    /// The znode after all outstanding changes.
    func znode(
        at path: ArraySlice<UInt8>, _ tree: DataTree
    ) throws(ErrorCode) -> SpeculativeZnode {
        guard let znode = outstanding.znode(at: path, over: tree) else { throw .noNode }
        return znode
    }

    /// The version after a change.
    ///
    /// - Parameters:
    ///   - current: The present version.
    ///   - expected: The version that the client expects; -1 for any.
    /// - Returns: The present version plus 1. It skips -1, which means "any".
    /// - Throws: `.badVersion` if the client expects another version.
    private func nextVersion(
        after current: Int32, expected: Int32
    ) throws(ErrorCode) -> Int32 {
        guard expected == -1 || expected == current else { throw .badVersion }
        let next = current &+ 1
        return next == -1 ? 0 : next
    }

    // MARK: Space

    /// Counts a change for the hard quota of its subtree, and refuses one that exceeds the quota.
    private mutating func chargeQuota(
        znodes: Int64, bytes: Int, at path: ZnodePath, _ request: Request, _ tree: DataTree
    ) throws(ErrorCode) {
        try outstanding.usage.add(
            znodes: znodes, bytes: Int64(bytes), at: path, by: request.zxid, over: tree)
    }

    /// Refuses a write if the tree is nearly full. Otherwise a quorum could log a transaction that
    /// does not fit into the tree, and every member would then crash at each start. Writes below
    /// `/aviary` are still accepted, because they are small and members need them.
    private func requireCapacity(for path: ZnodePath, in tree: DataTree) throws(ErrorCode) {
        if tree.store.isNearlyFull, !path.isAtOrBelow(SystemPath.aviary) { throw .noSpace }
    }
}

extension ZnodePath {
    /// Appends a sequence number in the format `%010d`.
    fileprivate mutating func appendSequence(_ number: Int32) {
        let digits = String(number.magnitude)
        let sign = number < 0 ? "-" : ""
        let zeros = String(repeating: "0", count: max(0, 10 - digits.count - sign.count))
        bytes.append(contentsOf: (sign + zeros + digits).utf8)
    }
}

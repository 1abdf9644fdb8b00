package import Jute

extension DataTree {
    /// Applies a committed transaction.
    ///
    /// If the tree comes from a fuzzy snapshot, it may already have some effects of the
    /// transaction. After the call, the tree has each effect exactly once.
    ///
    /// - Parameters:
    ///   - record: The next transaction in the order of zxids.
    ///   - afterStep: Called after each operation of a multi, and after each ephemeral of a session
    ///     that ends. Such transactions can take long as a whole.
    /// - Returns: The result of each operation, and the changes.
    /// - Source: docs/internals/zookeeper/files.md, "Fuzzy snapshots".
    @export(interface)
    package mutating func apply(_ record: TxnRecord, afterStep: () -> Void = {}) -> TxnResult {
        var result = TxnResult(
            header: record.header, author: record.author, purpose: record.purpose)
        if case .multi(let txns) = record.txn {
            apply(multi: txns, &result, afterStep)
        } else {
            apply(record.txn, position: 0, result: &result, afterStep: afterStep)
        }
        lastApplied = max(lastApplied, record.header.zxid)
        if let foretold = record.digest, foretold.version == TxnDigest.currentVersion {
            result.digestMatches = foretold.treeDigest == digest
        }
        return result
    }

    private mutating func apply(
        multi txns: [Txn], _ result: inout TxnResult, _ afterStep: () -> Void
    ) {
        result.results.reserveCapacity(txns.count)
        let hasFailed = txns.contains { if case .error = $0 { true } else { false } }
        if !hasFailed {
            // The history keeps this array, so it gets no capacity for checks.
            result.changes.reserveCapacity(
                txns.count { if case .check = $0 { false } else { true } })
        }
        for (position, txn) in txns.enumerated() {
            if !hasFailed {
                apply(txn, position: position, result: &result, afterStep: afterStep)
                afterStep()
            } else {
                let code = if case .error(let code) = txn { code } else { ErrorCode.ok }
                result.results.append(OperationResult(type: .error, code: code))
            }
        }
    }

    private mutating func apply(
        _ txn: Txn, position: Int, result: inout TxnResult, afterStep: () -> Void
    ) {
        var outcome = OperationResult(type: txn.type, code: .ok)
        switch txn {
        case .create(let create):
            outcome.path = create.path
            outcome.code = apply(create, position: position, &result)
        case .delete(let path, _):
            outcome.code = delete(path, position: position, &result)
        case .setData(let path, let data, let version),
            .reconfig(let path, let data, let version):
            outcome.code = setData(
                path, data: data, version: version, position: position, result: &result)
        case .setACL(let path, let acl, let version):
            lastProtection = result.zxid
            outcome.code = setACL(
                path, acl: acl, version: version, position: position, result: &result)
        case .createSession(let timeoutMs):
            sessionTable.open(result.header.session, timeoutMs: timeoutMs)
        case .closeSession(let paths):
            closeSession(
                result.header.session, paths: paths ?? [], result: &result, afterStep: afterStep)
        case .error(let code):
            outcome.code = code
        case .check:
            break
        case .multi:
            // A multi cannot contain another multi. `Txn.init` refuses it.
            outcome.code = .runtimeInconsistency
        }
        if let last = result.changes.indices.last, result.changes[last].position == position,
            result.changes[last].kind != .deleted
        {
            outcome.stat = result.changes[last].znode.stat
        }
        result.results.append(outcome)
    }

    // MARK: The transactions

    private mutating func apply(
        _ create: CreateTxn, position: Int, _ result: inout TxnResult
    ) -> ErrorCode {
        let path = create.path.bytes
        guard let (slash, parent) = path.withUnsafeBytes({ parent(ofPath: $0) }) else {
            return .noNode
        }
        if let existing = store.find(path[...]) {
            // This happens only when the log is replayed over a fuzzy snapshot that already has
            // this znode. The ACL in the snapshot may differ, so it is replaced.
            setACLNumber(of: existing, to: acls.retain(create.acl))
            raiseCVersion(of: parent, to: create.parentCVersion, by: result.zxid)
            return .nodeExists
        }
        guard slash + 1 < path.count else { return .badArguments }
        if store[parent].flags.contains(.ephemeral) {
            // This happens only when the log is replayed over a fuzzy snapshot. Later transactions
            // in the log delete this child and its parent, and create an ephemeral at the parent's
            // path. The snapshot already has this ephemeral, so the child cannot be created.
            return .noChildrenForEphemerals
        }
        let parentBefore = stat(of: ZnodeID(number: parent))
        let isUncounted = create.parentCVersion == -1
        let cversion = isUncounted ? store[parent].stat.cversion &+ 1 : create.parentCVersion
        raiseCVersion(of: parent, to: cversion, by: result.zxid)
        let acl = acls.retain(create.acl)
        if acl != ACLTable.open, !create.path.isAtOrBelow(SystemPath.aviary) {
            lastProtection = result.zxid
        }
        let created = StoredStat(
            createdBy: result.zxid, at: result.header.time,
            owner: create.mode.ephemeralOwner(session: result.header.session))
        let number = path.withUnsafeBytes { path in
            create.data.withUnsafeBytes { data in
                insert(path, slash: slash, parent: parent, data: data, acl: acl, stat: created)
            }
        }
        registerQuotaZnode(path, slash: slash)
        if !quotas.isEmpty {
            updateQuotaUsage(path, count: 1, bytes: Int64(create.data?.count ?? 0))
        }
        result.changes.append(
            Change(
                kind: .created, path: create.path, position: Int32(position),
                znode: attributes(of: number), data: create.data, parent: attributes(of: parent),
                replaced: .init(parent: parentBefore)))
        return .ok
    }

    private func attributes(of number: UInt32) -> ZnodeAttributes {
        attributes(of: ZnodeID(number: number))
    }

    private mutating func raiseCVersion(of parent: UInt32, to cversion: Int32, by zxid: Zxid) {
        guard cversion > store[parent].stat.cversion else { return }
        updateRecord(parent) { record in
            record.stat.cversion = cversion
            record.stat.pzxid = zxid.rawValue
        }
    }

    private mutating func delete(
        _ path: ZnodePath, position: Int, _ result: inout TxnResult
    ) -> ErrorCode {
        let found = store.find(path.bytes[...]).flatMap { $0 == ZnodeStore.root ? nil : $0 }
        // The parent changes even if a fuzzy snapshot lacks the znode.
        guard
            let parent = found.map({ store[$0].parent })
                ?? path.bytes.withUnsafeBytes({ parent(ofPath: $0)?.parent })
        else { return .noNode }
        let zxid = result.zxid.rawValue
        let parentBefore = stat(of: ZnodeID(number: parent))
        if zxid > store[parent].stat.pzxid {
            updateRecord(parent) { $0.stat.pzxid = zxid }
        }
        guard let number = found else { return .noNode }
        let znode = attributes(of: number)
        let data = data(of: ZnodeID(number: number))
        removeSubtree(number)
        result.changes.append(
            Change(
                kind: .deleted, path: path, position: Int32(position),
                znode: znode, parent: attributes(of: parent),
                replaced: .init(data: data, parent: parentBefore)))
        return .ok
    }

    /// Removes a znode and everything below it. The znode can have children only if the log is
    /// replayed over a fuzzy snapshot. In this case, the snapshot has children of a newer znode
    /// with the same path. Later transactions in the log create these children again.
    private mutating func removeSubtree(_ top: UInt32) {
        var number = top
        while true {
            while store[number].childCount > 0 { number = store[number].children }
            let parent = store[number].parent
            let isTop = number == top
            removeLeaf(number)
            if isTop { return }
            number = parent
        }
    }

    private mutating func setData(
        _ path: ZnodePath, data: [UInt8]?, version: Int32, position: Int,
        result: inout TxnResult
    ) -> ErrorCode {
        guard let number = store.find(path.bytes[...]) else { return .noNode }
        if !quotas.isEmpty {
            let old = Int64(max(0, store[number].dataLength))
            updateQuotaUsage(path.bytes, count: 0, bytes: Int64(data?.count ?? 0) - old)
        }
        let replaced = Change.Replaced(
            stat: stat(of: ZnodeID(number: number)), data: self.data(of: ZnodeID(number: number)))
        replaceData(of: number, path: path.bytes, with: data) { record in
            record.stat.version = version
            record.stat.mzxid = result.zxid.rawValue
            record.stat.mtime = result.header.time
        }
        result.changes.append(
            Change(
                kind: .dataChanged, path: path, position: Int32(position),
                znode: attributes(of: number), data: data, replaced: replaced))
        return .ok
    }

    private mutating func setACL(
        _ path: ZnodePath, acl: [ACL], version: Int32, position: Int,
        result: inout TxnResult
    ) -> ErrorCode {
        guard let number = store.find(path.bytes[...]) else { return .noNode }
        let before = attributes(of: number)
        setACLNumber(of: number, to: acls.retain(acl))
        updateRecord(number) { $0.stat.aversion = version }
        result.changes.append(
            Change(
                kind: .aclChanged, path: path, position: Int32(position),
                znode: attributes(of: number), replaced: .init(stat: before.stat, acl: before.acl)))
        return .ok
    }

    mutating func setACLNumber(of number: UInt32, to acl: UInt32) {
        acls.release(store[number].acl)
        store[number].acl = acl
    }

    /// Closes a session. Deletes the ephemerals in `paths`, and then all other ephemerals of the
    /// session. The second step is needed because ZooKeeper before 3.6 lists no paths in this
    /// transaction.
    private mutating func closeSession(
        _ session: SessionID, paths: [ZnodePath], result: inout TxnResult, afterStep: () -> Void
    ) {
        sessionTable.close(session)
        for (position, path) in paths.enumerated() {
            _ = delete(path, position: position, &result)
            afterStep()
        }
        // Sorted, because the order in the tree differs between members that have loaded a snapshot
        // and others. The positions of events must be the same on all members.
        for (index, path) in ephemerals(of: session).sorted().enumerated() {
            _ = delete(path, position: paths.count + index, &result)
            afterStep()
        }
    }
}

extension CreateTxn.Mode {
    /// The `ephemeralOwner` that is stored for the znode.
    func ephemeralOwner(session: SessionID) -> Int64 {
        switch self {
        case .ordinary(let ephemeral, _):
            ephemeral ? session.rawValue : 0
        case .container:
            ZnodeMode.containerOwner
        case .ttl(let milliseconds):
            ZnodeMode.ephemeralOwner(ttl: milliseconds & ZnodeMode.maxTTL)
        }
    }
}

import Jute

extension RequestPreparer {
    /// Prepares a createSession. Refuses it if the id is in use, because two clients with the same
    /// session would share their ephemerals. Ids are made from clocks, so an id can occur twice.
    func createSession(
        timeoutMs: Int32, _ request: Request, _ tree: DataTree
    ) throws(ErrorCode) -> Txn {
        let session = request.input.session
        guard session != .none, !isLive(session, in: tree) else { throw .badArguments }
        return .createSession(timeoutMs: timeoutMs)
    }

    /// Prepares a closeSession, which also deletes the ephemerals of the session. A closeSession is
    /// accepted even if the session does not exist.
    ///
    /// - Source: docs/internals/zookeeper/semantics.md, "Ephemerals".
    mutating func closeSession(_ request: Request, _ tree: DataTree) -> Txn {
        let paths = outstanding.ephemerals(of: request.input.session, over: tree)
        // Consecutive paths often have the same parent. Such a parent is changed only once.
        var parentPath: ArraySlice<UInt8> = []
        var parent: (before: SpeculativeZnode, after: SpeculativeZnode)?
        for path in paths {
            guard let slash = path.lastSlash,
                let znode = outstanding.znode(at: path.bytes[...], over: tree)
            else { continue }
            if path.bytes[..<slash] != parentPath || parent == nil {
                if let (before, after) = parent {
                    outstanding.set(parentPath, from: before, to: after)
                }
                parentPath = path.bytes[..<slash]
                parent = outstanding.znode(at: parentPath, over: tree).map { before in
                    var after = before
                    after.stat.pzxid = max(before.stat.pzxid, request.zxid.rawValue)
                    return (before, after)
                }
            }
            parent?.after.numChildren -= 1
            outstanding.set(path.bytes[...], from: znode, to: nil)
        }
        if let (before, after) = parent {
            outstanding.set(parentPath, from: before, to: after)
        }
        // A ZooKeeper leader lets a session create more paths than fit into a record. If the list
        // is empty, each server finds them itself.
        let size = paths.reduce(TxnHeader.size + 4 + TxnDigest.size) { $0 + 4 + $1.bytes.count }
        return .closeSession(
            paths: size + TxnRecord.maxAuthorBytes <= juteMaximumLength ? paths : [])
    }
}

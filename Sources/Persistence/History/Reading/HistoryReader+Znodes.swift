package import Jute
package import ZnodeTree

/// A present or earlier state of a znode, with its data.
package struct PastZnode: Equatable, Sendable {
    package var attributes: ZnodeAttributes
    package var data: [UInt8]?
}

extension PastZnode {
    /// Nil if the znode does not exist.
    package init?(_ path: ZnodePath, in tree: borrowing DataTree) {
        guard let znode = tree.find(path) else { return nil }
        let attributes = tree.attributes(of: znode)
        self.init(attributes: attributes, data: tree.data(of: znode))
    }
}

/// These functions find earlier states of znodes. If a znode was changed after the requested zxid,
/// the first of these changes contains the requested state. Otherwise the requested state is the
/// same as the present state.
extension HistoryReader {
    /// An earlier state of a znode.
    ///
    /// - Parameters:
    ///   - path: The path of the znode. It must not be below `/zookeeper`, because servers write
    ///     there without a transaction.
    ///   - zxid: The last transaction of the earlier state.
    ///   - current: The znode after the transaction `now`; nil if it did not exist.
    ///   - now: The last transaction of the present state. It must not be before `zxid`.
    ///   - withData: Whether the caller needs the data.
    /// - Returns: The earlier state; nil if the znode did not exist.
    /// - Throws: An error if the history does not reach back to `zxid`.
    package func znode(
        _ path: ZnodePath, at zxid: Zxid, current: PastZnode?, now: Zxid, withData: Bool = true
    ) throws(HistoryGone) -> PastZnode? {
        var attributes: ZnodeAttributes??
        var data: [UInt8]?? = withData ? .none : .some(nil)
        var isForgotten = false
        let subject = HistoryFilter(path, .attributes)
        let own = HistoryFilter(path, .node)
        try forEach(
            subject, after: zxid, through: now,
            // When the attributes are known, changes of children are not needed any more. There may
            // be very many of them.
            where: { attributes == nil || !$0.isOfChildren }
        ) { transaction in
            for change in transaction.changes where subject.matches(change) {
                guard own.matches(change) else {
                    if attributes == nil { attributes = .some(change.parentBefore) }
                    continue
                }
                if attributes == nil { attributes = .some(change.znodeBefore) }
                if data == nil, change.replacesData {
                    data = .some(change.replaced.data)
                    isForgotten = forgotten.hasValue(replacedBy: change, at: transaction.zxid)
                }
            }
            if case .some(.none) = attributes { return false }
            return attributes == nil || data == nil
        }
        guard let before = attributes ?? current?.attributes else { return nil }
        if isForgotten { throw .forgotten }
        return PastZnode(attributes: before, data: data ?? current?.data)
    }

    /// Earlier states of the children of a znode.
    ///
    /// - Parameters:
    ///   - names: Names of children that existed directly after the transaction `zxid`. The result
    ///     has the same order.
    ///   - path: The path of the parent.
    ///   - zxid: The last transaction of the earlier state.
    ///   - tree: The state after the transaction `now`.
    ///   - now: The last transaction of the present state. It must not be before `zxid`.
    ///   - dataLimit: After this many bytes of data, no further child is returned, so that large
    ///     values do not fill the memory. If this is nil, all children are returned, without their
    ///     data.
    ///   - shorten: Gets each ACL from the history, and returns the ACL to keep instead. Each
    ///     transaction has its own copy of an ACL, and thousands of large ones would fill the memory.
    /// - Returns: The children; only the first children if `dataLimit` was reached.
    /// - Throws: An error if the history does not reach back to `zxid`.
    package func children(
        _ names: [[UInt8]], of path: ZnodePath, at zxid: Zxid, now tree: DataTree,
        through now: Zxid, dataLimit: Int?, shorten: ([ACL]) -> [ACL] = { $0 }
    ) throws(HistoryGone) -> [(name: [UInt8], znode: PastZnode)] {
        let wanted = Set(names)
        var earlier: [[UInt8]: ZnodeAttributes?] = [:]
        var own = HistoryFilter(path, .children)
        own.names = NameRange(around: names)
        var subject = own
        subject.scope = .childAttributes
        try forEach(
            subject, after: zxid, through: now,
            where: { key in
                let name = Array(key.path.name)
                return wanted.contains(name) && earlier[name] == nil
            }
        ) { transaction in
            // A loop over the elements would copy each change.
            for index in transaction.changes.indices
            where subject.matches(transaction.changes[index]) {
                let change = transaction.changes[index]
                let isOwn = own.matches(change)
                let child = isOwn ? change.path : change.path.parent
                guard let name = child.map({ Array($0.name) }), wanted.contains(name),
                    earlier[name] == nil
                else { continue }
                let before = isOwn ? change.znodeBefore : change.parentBefore
                earlier[name] = .some(
                    before.map {
                        ZnodeAttributes(stat: $0.stat, mode: $0.mode, acl: shorten($0.acl))
                    })
            }
            return earlier.count < wanted.count
        }
        var children: [(name: [UInt8], znode: PastZnode)] = []
        var dataBytes = 0
        for name in names {
            if let dataLimit, dataBytes > dataLimit { break }
            let current = tree.find(path.appending(name))
            guard let attributes = earlier[name] ?? current.map({ tree.attributes(of: $0) })
            else { continue }
            children.append((name, PastZnode(attributes: attributes, data: nil)))
            dataBytes += Int(attributes.stat.dataLength)
        }
        guard dataLimit != nil else { return children }
        // The children whose data were replaced after the transaction `zxid`. Their mzxid has
        // changed.
        var missing = Set(
            children.filter { name, znode in
                tree.stat(of: path.appending(name))?.mzxid != znode.attributes.stat.mzxid
            }.map(\.name))
        var needsForgotten = false
        var replaced: [[UInt8]: [UInt8]?] = [:]
        try forEach(
            own, after: zxid, through: missing.isEmpty ? zxid : now,
            where: { missing.contains(Array($0.path.name)) }
        ) { transaction in
            for change in transaction.changes where change.replacesData && own.matches(change) {
                let name = Array(change.path.name)
                guard missing.remove(name) != nil else { continue }
                replaced[name] = .some(change.replaced.data)
                if forgotten.hasValue(replacedBy: change, at: transaction.zxid) {
                    needsForgotten = true
                }
            }
            return !missing.isEmpty
        }
        if needsForgotten { throw .forgotten }
        for index in children.indices {
            let name = children[index].name
            // Reads the present data only if they have not changed after `zxid`. Changed data may
            // be much larger than `dataLimit`.
            children[index].znode.data =
                replaced[name] ?? tree.find(path.appending(name)).flatMap { tree.data(of: $0) }
        }
        return children
    }
}

extension Change {
    /// Whether `replaced.data` has the earlier data of the znode.
    var replacesData: Bool { kind == .dataChanged || kind == .deleted }

    /// The znode whose data this change has replaced or deleted.
    package var previous: PastZnode? {
        replacesData ? znodeBefore.map { PastZnode(attributes: $0, data: replaced.data) } : nil
    }
}

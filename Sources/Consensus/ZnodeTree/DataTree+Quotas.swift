/// Counts znodes and bytes for quotas. The counts of a subtree are stored as the data of a znode
/// named `zookeeper_stats`. Counting does not change the stat of this znode.
///
/// Only znodes that are really added, removed or changed are counted. So a znode is not counted
/// twice when the log is replayed.
extension DataTree {
    /// Counts a change at `path`, if a subtree that contains this path has a quota. If there are
    /// several such subtrees, only the counts of the smallest one change.
    mutating func updateQuotaUsage(_ path: [UInt8], count: Int64, bytes: Int64) {
        guard let subject = quotas.deepest(around: path[...]) else { return }
        let statsPath = Quotas.statsPath(of: subject)
        guard let number = store.find(statsPath[...]),
            var stats = QuotaValues(text: store.data(of: number) ?? .init(start: nil, count: 0))
        else { return }
        // Clients can write any numbers into this znode. With `&+=`, the process does not crash if
        // a sum overflows.
        stats.count &+= count
        stats.bytes &+= bytes
        stats.hard = HardLimits()
        replaceData(of: number, path: statsPath, with: stats.text)
    }

    /// Handles a new znode that sets limits (`zookeeper_limits`) or requests counts
    /// (`zookeeper_stats`).
    mutating func registerQuotaZnode(_ path: [UInt8], slash: Int) {
        let length = path.count - slash - 1
        guard length == Quotas.limitsName.count || length == Quotas.statsName.count else { return }
        let name = path[(slash + 1)...]
        let isLimits = name.elementsEqual(Quotas.limitsName)
        guard isLimits || name.elementsEqual(Quotas.statsName),
            let subject = Quotas.subtreePath(ofParent: path[..<slash])
        else { return }
        if !isLimits {
            recountQuotaUsage(subject)
        } else if !subject.isEmpty {
            quotas[subject] = ()
        }
    }

    mutating func updateQuotaForRemoval(of number: UInt32) {
        let path = store.path(of: number)
        if let slash = path.lastIndex(of: ZnodeStore.slash),
            path[(slash + 1)...].elementsEqual(Quotas.limitsName),
            let subject = Quotas.subtreePath(ofParent: path[..<slash])
        {
            quotas[subject] = nil
        }
        updateQuotaUsage(path, count: -1, bytes: -Int64(max(0, store[number].dataLength)))
    }

    /// Finds all quotas in a loaded snapshot, and counts the znodes of their subtrees.
    mutating func restoreQuotas() {
        guard let top = store.find(Quotas.prefix[...]) else { return }
        var found: [ArraySlice<UInt8>] = []
        forEachDescendant(of: top) { number in
            guard store.name(of: number).elementsEqual(Quotas.limitsName) else { return }
            found.append(store.path(of: store[number].parent).dropFirst(Quotas.prefix.count))
        }
        // A subtree with a quota may contain another such subtree. The inner one is counted first,
        // so that its znodes are not visited again for the outer one.
        var counted: [UInt32: QuotaValues] = [:]
        for subject in found.sorted(by: { $0.count > $1.count }) {
            if !subject.isEmpty { quotas[subject] = () }
            guard let top = store.find(subject) else { continue }
            counted[top] = recountQuotaUsage(subject, counted)
        }
    }

    /// Counts the znodes of a subtree, and writes the result into its `zookeeper_stats`.
    ///
    /// - Parameters:
    ///   - subject: The path of the subtree.
    ///   - counted: The counts of smaller subtrees, by the record number of their root.
    /// - Returns: The counts; nil if there is no `zookeeper_stats`.
    @discardableResult
    private mutating func recountQuotaUsage(
        _ subject: ArraySlice<UInt8>, _ counted: [UInt32: QuotaValues] = [:]
    ) -> QuotaValues? {
        let statsPath = Quotas.statsPath(of: subject)
        guard let number = store.find(statsPath[...]) else { return nil }
        var stats = QuotaValues(count: 0, bytes: 0)
        if let top = store.find(subject) {
            visitSubtree(top) { number in
                let part = counted[number]
                stats.count += part?.count ?? 1
                stats.bytes += part?.bytes ?? Int64(max(0, store[number].dataLength))
                return part == nil
            }
        }
        replaceData(of: number, path: statsPath, with: stats.text)
        return stats
    }

    /// Calls `body` with a znode and everything below it, parents first.
    func forEachDescendant(of top: UInt32, _ body: (UInt32) -> Void) {
        visitSubtree(top) { number in
            body(number)
            return true
        }
    }

    /// Calls `body` with a znode and everything below it, parents first. If `body` returns false,
    /// the znodes below that znode are skipped.
    private func visitSubtree(_ top: UInt32, _ body: (UInt32) -> Bool) {
        guard body(top) else { return }
        // The roots of the treaps that must still be visited. A treap is a search tree of siblings.
        // `none` stands for an empty treap.
        var pending = [store[top].children]
        while let number = pending.popLast() {
            guard number != ZnodeRecord.none else { continue }
            let goesOn = body(number)
            pending.append(store[linksOf: number].right)
            pending.append(store[linksOf: number].left)
            if goesOn { pending.append(store[number].children) }
        }
    }
}

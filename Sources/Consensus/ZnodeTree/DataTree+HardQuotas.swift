package import Jute

/// The most znodes and bytes that a subtree may have. Nil means that there is no such limit.
package struct HardLimits: Equatable, Sendable {
    package var znodes: Int64?
    package var bytes: Int64?

    package init(znodes: Int64? = nil, bytes: Int64? = nil) {
        self.znodes = znodes
        self.bytes = bytes
    }
}

extension DataTree {
    package var hasQuotas: Bool { !quotas.isEmpty }

    /// The quota of exactly this subtree; nil if it has none. Limits that cannot be read count as
    /// no limits.
    @export(interface)
    package func quota(of subject: ZnodePath) -> (limits: HardLimits, usage: QuotaValues)? {
        guard let limits = quotaValues(Quotas.limitsName, of: subject) else { return nil }
        return (limits.hard, quotaValues(Quotas.statsName, of: subject) ?? QuotaValues())
    }

    /// The content of one of a quota's two znodes; nil if this znode does not exist.
    private func quotaValues(_ name: [UInt8], of subject: ZnodePath) -> QuotaValues? {
        guard !subject.isRoot, let znode = find(Quotas.folder(of: subject).appending(name)) else {
            return nil
        }
        return withData(of: znode) { $0.flatMap { QuotaValues(text: $0) } } ?? QuotaValues()
    }

    /// The smallest subtree with a quota that contains `path`.
    package func subtreeWithQuota(around path: ZnodePath) -> ZnodePath? {
        quotas.deepest(around: path.bytes[...]).map { ZnodePath(bytes: Array($0)) }
    }

    /// A subtree above or below `subject` that has a quota. Such quotas do not work together,
    /// because a change counts only for the inner one.
    @export(interface)
    package func quotaOverlapping(_ subject: ZnodePath) -> ZnodePath? {
        if let outer = subject.parent.flatMap(subtreeWithQuota) { return outer }
        guard let folder = find(Quotas.folder(of: subject)) else { return nil }
        var inner: ZnodePath?
        forEachFromLeaves(to: folder) { znode in
            if name(of: znode) == Quotas.limitsName, let parent = parent(of: znode),
                parent != folder
            {
                inner = ZnodePath(bytes: Array(path(of: parent).bytes[Quotas.prefix.count...]))
            }
            return inner == nil
        }
        return inner
    }

    /// The operations that give a subtree hard limits. Its soft limits stay.
    @export(interface)
    package func operations(toSet limits: HardLimits, for subject: ZnodePath) -> [Operation] {
        let folder = Quotas.folder(of: subject)
        let missing = missingAncestors(of: folder) + (find(folder) == nil ? [folder] : [])
        var operations = missing.map { Operation.create(CreateOperation(path: $0)) }
        var values = quotaValues(Quotas.limitsName, of: subject) ?? QuotaValues()
        values.hard = limits
        let (limitsPath, statsPath) = Quotas.znodes(of: subject)
        if let version = stat(of: limitsPath)?.version {
            operations.append(.setData(path: limitsPath, data: values.text, version: version))
            if find(statsPath) != nil { return operations }
        } else {
            operations.append(.create(CreateOperation(path: limitsPath, data: values.text)))
            // An earlier quota has left these counts. They are computed again for a new znode.
            if find(statsPath) != nil { operations.append(.delete(path: statsPath, version: -1)) }
        }
        let unused = QuotaValues(count: 0, bytes: 0)
        return operations + [.create(CreateOperation(path: statsPath, data: unused.text))]
    }

    /// The operations that delete the znodes of a quota, and the parents that are then empty.
    @export(interface)
    package func operations(toRemoveQuotaOf subject: ZnodePath) -> [Operation] {
        let (limits, stats) = Quotas.znodes(of: subject)
        var paths = [limits, stats].filter { find($0) != nil }
        var deletedChildren = Int32(paths.count)
        for folder in sequence(first: Quotas.folder(of: subject), next: \.parent) {
            guard folder != SystemPath.quota, stat(of: folder)?.numChildren == deletedChildren
            else { break }
            paths.append(folder)
            deletedChildren = 1
        }
        return paths.map { .delete(path: $0, version: -1) }
    }
}

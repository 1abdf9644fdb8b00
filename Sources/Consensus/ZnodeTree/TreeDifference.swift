package import Jute

/// The operations that change a subtree to the state that it has in another tree.
///
/// Ephemerals belong to their sessions. So they are not created, changed or deleted, and their
/// ancestors are kept. Znodes at or below `/aviary` and `/zookeeper` are compared only if the root
/// of the subtree is at or below one of these paths.
package struct TreeDifference: Sendable {
    package struct Rules: Equatable, Sendable {
        /// Whether to change existing znodes that differ from the target. If not, they are
        /// conflicts.
        package var replaces = true
        /// Whether to delete znodes that the target does not have.
        package var prunes = true
        /// Subtrees that stay as they are. Their ancestors are neither deleted nor created again.
        package var except: [ZnodePath] = []
        /// Whether an ACL of the target that is open to all counts as not stated.
        package var ignoresOpenACLs: Bool = false

        package init(replaces: Bool = true, prunes: Bool = true, except: [ZnodePath] = []) {
            self.replaces = replaces
            self.prunes = prunes
            self.except = except
        }

        /// The znodes that a comparison under these rules reads.
        package func walk(_ current: DataTree, _ target: DataTree, at top: ZnodePath) -> PairWalk {
            let system = SystemPath.roots.filter { !top.isAtOrBelow($0) }
            return PairWalk(
                current, target, at: top, without: system + except, followsSecond: !prunes)
        }
    }

    /// Why a znode still differs after the operations.
    package enum Reason: String, Sendable {
        /// It is an ephemeral, now or in the target.
        case ephemeral
        /// A znode below it is kept.
        case ancestor
        /// One of its ancestors is an ephemeral now, and an ephemeral cannot have children.
        case belowEphemeral = "below-ephemeral"
        /// It exists with different content, and the rules do not allow replacing it.
        case conflict
    }

    /// A znode that differs.
    package struct Entry: Equatable, Sendable {
        /// The znode in the current tree; nil if it does not exist.
        package var current: ZnodeID?
        /// The znode in the target; nil if it does not exist there.
        package var target: ZnodeID?
        /// Whether the znode is deleted and created again. This is necessary if its mode or the
        /// mode of an ancestor changes.
        package var isRecreated = false
        package var reason: Reason?
    }

    /// The root of the subtree.
    package let path: ZnodePath
    package let currentTree: DataTree
    package let targetTree: DataTree
    private let ignoresOpenACLs: Bool
    private let replacesACLs: Bool
    private let emptyTexts: Set<ZnodeID>
    /// Znodes to delete, parents first.
    private var removals: [Entry] = []
    /// Znodes to create or to change, parents first.
    private var writes: [Entry] = []
    package private(set) var kept: [Entry] = []
    /// Znodes that exist in both trees and are not created again, but have a different ACL in the
    /// target.
    package private(set) var acl: [Entry] = []
    /// For each new folder without a stated ACL, the top of the chain of such folders that leads to it.
    /// They all get the same ACL, so a deep tree needs no search through its levels.
    private var firstHeirs: [ZnodeID: ZnodeID] = [:]

    /// Compares a subtree in two trees.
    ///
    /// - Parameters:
    ///   - currentTree: The current tree.
    ///   - targetTree: The target.
    ///   - path: The root of the subtree in both trees.
    ///   - rules: Which changes are allowed.
    ///   - emptyTexts: Znodes of the current tree that are written after they have lost their children,
    ///     even if their data are the same.
    @export(interface)
    package init(
        from currentTree: DataTree, to targetTree: DataTree, at path: ZnodePath, _ rules: Rules,
        rewriting emptyTexts: Set<ZnodeID> = []
    ) {
        self.emptyTexts = emptyTexts
        self.path = path
        self.currentTree = currentTree
        self.targetTree = targetTree
        (ignoresOpenACLs, replacesACLs) = (rules.ignoresOpenACLs, rules.replaces)
        var holders = Holders(currentTree, targetTree, rules)
        rules.walk(currentTree, targetTree, at: path).run { pair, parent in
            compare(pair, below: parent, holders: &holders, rules: rules)
        }
        // A leader checks a quota after each operation.
        if currentTree.hasQuotas {
            writes = writes.filter(shrinks) + writes.filter { !shrinks($0) }
        }
    }

    private func shrinks(_ entry: Entry) -> Bool {
        guard let now = entry.current, let then = entry.target, !entry.isRecreated else {
            return false
        }
        return targetTree.stat(of: then).dataLength < currentTree.stat(of: now).dataLength
    }

    package var create: [Entry] { writes.filter { $0.current == nil } }
    package var change: [Entry] { writes.filter { $0.current != nil } }
    package var delete: [Entry] { removals.filter { !$0.isRecreated } }

    // MARK: Comparing

    /// Decides what to do with a znode. The decisions about its children depend on the result.
    private mutating func compare(
        _ pair: ZnodePair, below parent: Entry?, holders: inout Holders, rules: Rules
    ) -> Entry {
        var entry = Entry(current: pair.first, target: pair.second)
        let isEphemeralInTarget = pair.second.map { targetTree.mode(of: $0).isEphemeral } ?? false
        if isEphemeralInTarget, pair.first == nil { return leaveUnchanged(entry, .ephemeral) }
        guard let current = pair.first else {
            if parent?.reason == .ephemeral || parent?.reason == .belowEphemeral {
                return leaveUnchanged(entry, .belowEphemeral)
            }
            if let target = pair.second, targetTree.stat(of: target).numChildren > 0,
                statedACL(of: target).isEmpty
            {
                firstHeirs[target] = parent?.target.flatMap { firstHeirs[$0] } ?? target
            }
            writes.append(entry)
            return entry
        }
        if currentTree.mode(of: current).isEphemeral {
            return rules.prunes || pair.second != nil ? leaveUnchanged(entry, .ephemeral) : entry
        }
        guard let target = pair.second, !isEphemeralInTarget else {
            guard rules.prunes else { return entry }
            if holders.contains(current) { return leaveUnchanged(entry, .ancestor) }
            removals.append(entry)
            // The ephemeral does not come back, so the path still differs after the deletion.
            return isEphemeralInTarget ? leaveUnchanged(entry, .ephemeral) : entry
        }
        let hasSameMode = currentTree.mode(of: current) == targetTree.mode(of: target)
        let hasSameData = hasSameData(current, target)
        let wantedACL = statedACL(of: target)
        let hasSameACL = wantedACL.isEmpty || currentTree.acl(of: current) == wantedACL
        guard rules.replaces else {
            return hasSameMode && hasSameData && hasSameACL
                ? entry : leaveUnchanged(entry, .conflict)
        }
        if !hasSameMode || parent?.isRecreated == true {
            guard holders.contains(current) else {
                entry.isRecreated = true
                removals.append(entry)
                writes.append(entry)
                return entry
            }
            _ = leaveUnchanged(entry, .ancestor)
        }
        if !hasSameData || emptyTexts.contains(current) && !holders.contains(current) {
            writes.append(entry)
        }
        if !hasSameACL { acl.append(entry) }
        return entry
    }

    private mutating func leaveUnchanged(_ entry: Entry, _ reason: Reason) -> Entry {
        var entry = entry
        entry.reason = reason
        kept.append(entry)
        return entry
    }

    private func hasSameData(_ current: ZnodeID, _ target: ZnodeID) -> Bool {
        // A `zookeeper_stats` never counts as different, because each server computes the data of
        // this znode itself.
        if path.isAtOrBelow(SystemPath.zookeeper),
            Quotas.isStatsZnode(currentTree.path(of: current))
        {
            return true
        }
        return currentTree.withData(of: current) { one in
            targetTree.withData(of: target) { other in
                guard let one, let other else { return one == nil && other == nil }
                return NameOrder.isEqual(one, other)
            }
        }
    }

    // MARK: Operations

    /// An operation, and its effect on the znode.
    package struct Step: Sendable {
        package enum Effect: Sendable {
            case created
            case changed
            case deleted
            /// The znode is deleted, and a later step creates it again.
            case none
        }

        package var operation: Operation
        package var effect: Effect
        /// The present mzxid of the znode; nil if it does not exist.
        package var mzxid: Zxid?
    }

    package var stepCount: Int { removals.count + writes.count }

    /// The operation with this index. Deletions come first, children before their parents. Then
    /// come creations and changes, parents first.
    ///
    /// - Parameter index: Below `stepCount`.
    /// - Returns: The operation.
    @export(interface)
    package func step(_ index: Int) -> Step {
        guard index >= removals.count else {
            let entry = removals[removals.count - 1 - index]
            return Step(
                operation: .delete(path: path(of: entry), version: -1),
                effect: entry.isRecreated ? .none : .deleted, mzxid: mzxid(of: entry))
        }
        let entry = writes[index - removals.count]
        let path = path(of: entry)
        let data = entry.target.flatMap { targetTree.data(of: $0) }
        guard entry.current == nil || entry.isRecreated else {
            return Step(
                operation: .setData(path: path, data: data, version: -1), effect: .changed,
                mzxid: mzxid(of: entry))
        }
        let create = CreateOperation(
            path: path, data: data, acl: targetACL(of: entry),
            mode: entry.target.map { targetTree.mode(of: $0).ofCreation }
                ?? .persistent(sequential: false))
        return Step(operation: .create(create), effect: entry.current == nil ? .created : .changed)
    }

    private func mzxid(of entry: Entry) -> Zxid? {
        entry.current.map { currentTree.stat(of: $0).mzxid }
    }

    package func path(of entry: Entry) -> ZnodePath {
        entry.current.map { currentTree.path(of: $0) }
            ?? entry.target.map { targetTree.path(of: $0) } ?? path
    }

    /// The ACL that a znode gets. If the target has no ACL, an existing znode keeps its ACL, and a
    /// new znode gets the one that its parent has afterwards.
    package func targetACL(of entry: Entry) -> [ACL] {
        var (current, target) = (entry.current, entry.target)
        while let znode = target.map({ firstHeirs[$0] ?? $0 }) {
            if case let stated = statedACL(of: znode), !stated.isEmpty,
                current == nil || znode == entry.target || replacesACLs
            {
                return stated
            }
            guard current == nil, let parent = targetTree.parent(of: znode),
                case let folder = targetTree.path(of: parent), folder.isAtOrBelow(path)
            else { break }
            (current, target) = (currentTree.find(folder), parent)
        }
        return currentTree.aclForChild(of: current.map { currentTree.path(of: $0) } ?? path)
    }

    /// Whether a folder has the open ACL before and after the operations, as far as it exists.
    package func staysOpen(_ folder: ZnodePath) -> Bool {
        guard currentTree.aclForChild(of: folder).isOpen else { return false }
        let entry = Entry(current: currentTree.find(folder), target: targetTree.find(folder))
        return !folder.isAtOrBelow(path) || targetACL(of: entry).isOpen
    }

    /// Empty if the target states none.
    private func statedACL(of target: ZnodeID) -> [ACL] {
        let acl = targetTree.acl(of: target)
        return ignoresOpenACLs && acl == ACL.open ? [] : acl
    }
}

/// The znodes of the current tree that cannot be deleted, because something below them stays.
private struct Holders {
    private let current: DataTree
    private let target: DataTree
    private let prunes: Bool
    private var found: Set<ZnodeID> = []
    /// The folders whose subtrees have been searched.
    private var searched: Set<ZnodeID> = []

    init(_ current: DataTree, _ target: DataTree, _ rules: TreeDifference.Rules) {
        self.current = current
        self.target = target
        prunes = rules.prunes
        for path in rules.except {
            var ancestor = path.parent.flatMap(current.nearestZnode)
            while let znode = ancestor, found.insert(znode).inserted {
                ancestor = current.parent(of: znode)
            }
        }
    }

    /// Searches only below the znodes that it is asked about, and each subtree once.
    mutating func contains(_ top: ZnodeID) -> Bool {
        if !searched.contains(top) {
            current.forEachFromLeaves(to: top) { znode in
                if current.stat(of: znode).numChildren > 0 { searched.insert(znode) }
                if znode != top, found.contains(znode) || stays(znode),
                    let parent = current.parent(of: znode)
                {
                    found.insert(parent)
                }
                return true
            }
        }
        return found.contains(top)
    }

    private func stays(_ znode: ZnodeID) -> Bool {
        if current.mode(of: znode).isEphemeral { return true }
        if prunes { return false }
        return target.find(current.path(of: znode)).map { target.mode(of: $0).isEphemeral } ?? true
    }
}

extension ZnodeMode {
    package var ofCreation: CreateOperation.Mode {
        switch self {
        case .persistent: .persistent(sequential: false)
        case .ephemeral: preconditionFailure("ephemerals are never created here")
        case .container: .container
        case .ttl(let milliseconds): .ttl(milliseconds: milliseconds, sequential: false)
        }
    }
}

extension Stat {
    /// Whether a znode without keys reads as `{}`: it has no value, and has had children since its value
    /// was written. So a later write of an empty text wins.
    package var isOfEmptiedFolder: Bool {
        dataLength == 0 && (pzxid > mzxid || numChildren > 0 || version == 0 && cversion > 0)
    }

    package var isOfEmptyText: Bool { dataLength == 0 && !isOfEmptiedFolder }
}

extension DataTree {
    /// The ACL that a new znode at any depth below `folder` gets if its client states none: that of the
    /// nearest znode that exists.
    package func aclForChild(of folder: ZnodePath) -> [ACL] {
        let nearest = nearestZnode(to: folder).map(acl(of:)) ?? []
        return nearest.isEmpty ? ACL.open : nearest
    }

}

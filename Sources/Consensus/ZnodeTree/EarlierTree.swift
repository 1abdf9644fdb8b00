package import Jute

/// Takes a copy of a tree back to an earlier state of one subtree.
///
/// It gets the later changes in their order. The first change of a znode has its earlier stat and ACL,
/// and the first change that replaces its data has its earlier data. These go directly into the copy,
/// so a changed znode needs only a few bits beside its place in the tree.
///
/// Of the earlier stat, a znode gets `mzxid`, `version`, `pzxid` and its counter of children. A znode that
/// had to be created again has the czxid 0.
package struct EarlierTree {
    package enum Failure: Sendable {
        /// `reserve` has returned false.
        case noMemory
        /// The changes do not lead to the present tree.
        case missingChange
    }

    /// What the earlier state needs beside the present one.
    package struct Size: Sendable {
        /// The memory that the two trees do not share.
        package var ownBytes: Int
        /// How many znodes were created, changed or deleted later.
        package var changedCount: Int
    }

    package private(set) var tree: DataTree
    /// The size of the paths and the earlier data of the changed znodes, with 192 bytes for each.
    package private(set) var contentBytes: Int = 0
    /// After a failure, `tree` is useless.
    package private(set) var failure: Failure?

    private let top: ZnodePath
    private let zxid: Zxid
    private let reserve: (Size) -> Bool
    /// The `everAllocatedBytes` of the present tree.
    private let sharedBytes: Int
    private var aclBytes: Int = 0
    private var changedCount: Int = 0
    /// The records that have their earlier stat and ACL.
    private var withAttributes: NumberSet = NumberSet()
    /// The records that have their earlier `pzxid` and counter, which a change of a child can give too.
    private var withCounter: NumberSet = NumberSet()
    /// The records that have got their earlier data from a change.
    private var withData: NumberSet = NumberSet()
    /// Znodes that were created again, and still lack their data.
    private var placeholders: NumberSet = NumberSet()

    /// - Parameters:
    ///   - top: The root of the subtree. Its missing ancestors are made up.
    ///   - zxid: The last transaction of the earlier state.
    ///   - present: The tree after all changes.
    ///   - reserve: Gets the size whenever it may have grown. Returns whether to continue.
    @export(interface)
    package init(
        _ top: ZnodePath, at zxid: Zxid, from present: DataTree,
        reserve: @escaping (Size) -> Bool
    ) {
        self.top = top
        self.zxid = zxid
        self.reserve = reserve
        sharedBytes = present.store.everAllocatedBytes
        tree = present
        tree.store.compacts = false
        tree.quotas = SubtreeTable()
        tree.createAncestors(of: top)
    }

    /// Whether `tree` has the earlier state, provided that all later changes were given.
    package var isComplete: Bool { failure == nil && placeholders.count == 0 }

    /// Whether further changes of a znode can matter. Those of a deleted one tell its last ACL, and the
    /// sequence numbers that were used.
    @export(interface)
    package func needsChanges(of path: ZnodePath) -> Bool {
        tree.find(path).map {
            !withData.contains($0.number) || tree.store[$0.number].stat.czxid == 0
        } ?? true
    }

    /// Takes the next change in the subtree.
    ///
    /// - Returns: Whether the data that the change has replaced are a part of the earlier state.
    @export(interface)
    package mutating func undo(_ change: Change) -> Bool {
        guard failure == nil else { return false }
        if change.path != top, let parent = change.parentBefore, parent.stat.czxid <= zxid,
            let number = change.path.parent.flatMap({ place($0) })
        {
            restoreCounter(parent.stat, of: number)
        }
        guard let before = change.znodeBefore else {
            if let znode = tree.find(change.path), isLater(znode.number) { remove(znode.number) }
            return false
        }
        guard before.stat.czxid <= zxid, let number = place(change.path) else { return false }
        if !withAttributes.contains(number) {
            restore(before, of: number)
            contentBytes += change.path.bytes.count + 192
        }
        let givesData = change.kind != .aclChanged && !withData.contains(number)
        if givesData {
            withData.insert(number)
            placeholders.remove(number)
            contentBytes += change.replaced.data?.count ?? 0
            if !hasData(change.replaced.data, at: number) {
                tree.replaceData(of: number, path: change.path.bytes, with: change.replaced.data)
            }
        }
        checkMemory()
        return givesData
    }

    private func isLater(_ number: UInt32) -> Bool {
        tree.store[number].stat.czxid > zxid.rawValue
    }

    private func hasData(_ data: [UInt8]?, at number: UInt32) -> Bool {
        guard let data, let present = tree.store.data(of: number) else { return false }
        return data.withUnsafeBytes { NameOrder.isEqual($0, present) }
    }

    private mutating func restore(_ attributes: ZnodeAttributes, of number: UInt32) {
        withAttributes.insert(number)
        changedCount += 1
        let oldACLBytes = tree.acls.liveBytes
        let acl = tree.acls.retain(attributes.acl)
        aclBytes += tree.acls.liveBytes - oldACLBytes
        tree.setACLNumber(of: number, to: acl)
        tree.store[number].stat.mzxid = attributes.stat.mzxid.rawValue
        tree.store[number].stat.version = attributes.stat.version
        restoreCounter(attributes.stat, of: number)
        // An earlier tree has no sessions and no expiry, so the mode needs no entry in their tables.
        tree.store[number].stat.ephemeralOwner = attributes.mode.owner
    }

    private mutating func restoreCounter(_ stat: Stat, of number: UInt32) {
        if withCounter.contains(number) { return }
        withCounter.insert(number)
        tree.store[number].stat.pzxid = stat.pzxid.rawValue
        tree.store[number].stat.cversion = stat.sequenceCounter
    }

    /// The record for a znode of the earlier state. If the tree lacks the znode or its ancestors, or
    /// has later ones at their paths, placeholders are put there.
    private mutating func place(_ path: ZnodePath) -> UInt32? {
        let bytes = path.bytes
        // The lengths of the paths that need a placeholder, the longest first.
        var lengths: [Int] = []
        var length = bytes.count
        var number = ZnodeStore.root
        while length > 1 {
            let found = tree.store.find(bytes[..<length])
            if let found, length < top.bytes.count || !isLater(found) {
                number = found
                break
            }
            if let found { remove(found) }
            lengths.append(length)
            length = bytes[..<length].lastIndex(of: ZnodeStore.slash) ?? 0
        }
        for end in lengths.reversed() where failure == nil {
            guard !tree.store[number].flags.contains(.ephemeral) else {
                failure = .missingChange
                break
            }
            number = bytes[..<end].withUnsafeBytes { [parent = number] path in
                tree.insert(
                    path, slash: length, parent: parent, data: nil, acl: ACLTable.open,
                    stat: StoredStat())
            }
            placeholders.insert(number)
            length = end
            checkMemory()
        }
        return failure == nil ? number : nil
    }

    /// Removes a later znode, with everything below it.
    private mutating func remove(_ later: UInt32) {
        var number = later
        while failure == nil {
            guard isLater(number) else { return failure = .missingChange }
            let child = tree.store[number].children
            if child != ZnodeRecord.none {
                number = child
                continue
            }
            let parent = tree.store[number].parent
            tree.removeLeaf(number)
            changedCount += 1
            checkMemory()
            if number == later { return }
            number = parent
        }
    }

    private mutating func checkMemory() {
        let ownBytes = tree.store.everAllocatedBytes - sharedBytes + aclBytes
        if tree.isNearlyFull || !reserve(Size(ownBytes: ownBytes, changedCount: changedCount)) {
            failure = .noMemory
        }
    }
}

import Jute

extension DataTree {
    /// Like `forEachChild`, without the system's znodes below the root.
    package func forEachNonSystemChild(
        of znode: ZnodeID, after name: [UInt8]? = nil, _ body: (ZnodeID) -> Bool
    ) {
        let hidden = parent(of: znode) == nil ? SystemPath.roots.compactMap(find) : []
        forEachChild(of: znode, after: name) { hidden.contains($0) || body($0) }
    }

    /// The children that a document shows. The entries of locks are no keys.
    package func forEachKey(of znode: ZnodeID, _ body: (ZnodeID) -> Bool) {
        forEachNonSystemChild(of: znode) { isLockEntry($0) || body($0) }
    }

    package func isLockEntry(_ znode: ZnodeID) -> Bool {
        withName(of: znode) { EntryName.isShared($0) != nil }
    }

    package func hasKeys(_ znode: ZnodeID) -> Bool {
        guard stat(of: znode).numChildren > 0 else { return false }
        var found = false
        forEachKey(of: znode) { _ in
            found = true
            return false
        }
        return found
    }

    /// The counter that a copy of a folder must get besides its children: a queue then goes on with new
    /// numbers, and an emptied folder stays a folder. Nil if it has lost no child, or is an empty text.
    package func counterToKeep(of znode: ZnodeID) -> Int32? {
        let stat = stat(of: znode)
        guard stat.sequenceCounter > 0, parent(of: znode) != nil,
            !stat.isOfEmptyText
        else { return nil }
        var lasting = 0
        forEachChild(of: znode) { child in
            if !mode(of: child).isEphemeral { lasting += 1 }
            return true
        }
        return stat.sequenceCounter > lasting ? stat.sequenceCounter : nil
    }
}

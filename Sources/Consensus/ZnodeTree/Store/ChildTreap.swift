/// The children of a znode in the order of their names. They form a treap: a search tree that is
/// kept balanced by random priorities. Its links are the children's `SiblingLinks`.
///
/// Adding, removing and finding a child take logarithmic time. So it is fast to read a page of
/// children from the middle of a million siblings.
extension ZnodeStore {
    /// A link that refers to a child: `children` of the parent, or `left` or `right` of another
    /// child.
    private enum Slot {
        case children(of: UInt32)
        case left(of: UInt32)
        case right(of: UInt32)
    }

    private subscript(slot: Slot) -> UInt32 {
        get {
            switch slot {
            case .children(let node): self[node].children
            case .left(let node): self[linksOf: node].left
            case .right(let node): self[linksOf: node].right
            }
        }
        set {
            switch slot {
            case .children(let node): self[node].children = newValue
            case .left(let node): self[linksOf: node].left = newValue
            case .right(let node): self[linksOf: node].right = newValue
            }
        }
    }

    /// The name of the child that is added or removed, with its prefix.
    private struct SoughtName {
        let bytes: UnsafeRawBufferPointer
        let prefix: UInt32
    }

    @inline(__always) private func searchKey(of child: UInt32) -> SoughtName {
        SoughtName(bytes: name(of: child), prefix: self[linksOf: child].namePrefix)
    }

    /// Reads the sibling's record and name only if the prefixes are equal.
    @inline(__always) private func isName(_ sought: SoughtName, before sibling: UInt32) -> Bool {
        let prefix = self[linksOf: sibling].namePrefix
        if sought.prefix != prefix { return sought.prefix < prefix }
        return NameOrder.isLess(sought.bytes, name(of: sibling))
    }

    private func hasHigherPriority(_ first: UInt32, _ second: UInt32) -> Bool {
        priority(of: first) > priority(of: second)
    }

    /// Follows a name down the treap while `goesOn` is true.
    @inline(__always)
    private func descend(
        to name: SoughtName, under parent: UInt32, while goesOn: (UInt32) -> Bool
    ) -> Slot {
        var slot = Slot.children(of: parent)
        var rest = self[parent].children
        while rest != ZnodeRecord.none, goesOn(rest) {
            let left = self[linksOf: rest].left
            let right = self[linksOf: rest].right
            let isLeft = isName(name, before: rest)
            slot = isLeft ? .left(of: rest) : .right(of: rest)
            rest = isLeft ? left : right
        }
        return slot
    }

    mutating func link(_ child: UInt32, under parent: UInt32) {
        let ownName = searchKey(of: child)
        let ownPriority = priority(of: child)
        let slot = descend(to: ownName, under: parent) { priority(of: $0) > ownPriority }
        var rest = self[slot]
        // The new child takes this place in the treap. Everything that was here is now below the
        // new child: smaller names on its left side, and larger names on its right side.
        self[slot] = child
        var smaller = Slot.left(of: child)
        var larger = Slot.right(of: child)
        while rest != ZnodeRecord.none {
            if !isName(ownName, before: rest) {
                self[smaller] = rest
                smaller = .right(of: rest)
                rest = self[linksOf: rest].right
            } else {
                self[larger] = rest
                larger = .left(of: rest)
                rest = self[linksOf: rest].left
            }
        }
        self[smaller] = ZnodeRecord.none
        self[larger] = ZnodeRecord.none
        self[parent].childCount += 1
    }

    /// Like `link`, but for a child whose name is larger than the names of all its siblings. It is
    /// faster, because it compares no names.
    mutating func linkLast(_ child: UInt32, under parent: UInt32) {
        var slot = Slot.children(of: parent)
        var rest = self[slot]
        while rest != ZnodeRecord.none, hasHigherPriority(rest, child) {
            slot = .right(of: rest)
            rest = self[linksOf: rest].right
        }
        self[linksOf: child].left = rest
        self[linksOf: child].right = ZnodeRecord.none
        self[slot] = child
        self[parent].childCount += 1
    }

    mutating func unlink(_ child: UInt32) {
        let parent = self[child].parent
        var slot = descend(to: searchKey(of: child), under: parent) { $0 != child }
        precondition(self[slot] == child, "a child is missing in its parent")
        var left = self[linksOf: child].left
        var right = self[linksOf: child].right
        while left != ZnodeRecord.none, right != ZnodeRecord.none {
            if hasHigherPriority(left, right) {
                self[slot] = left
                slot = .right(of: left)
                left = self[linksOf: left].right
            } else {
                self[slot] = right
                slot = .left(of: right)
                right = self[linksOf: right].left
            }
        }
        self[slot] = left == ZnodeRecord.none ? right : left
        self[parent].childCount -= 1
    }

    /// Walks through children in the order of their names.
    struct ChildCursor {
        /// A stack. The next child is on top. Below it are those of its ancestors in the treap that
        /// have larger names.
        private var pending: [UInt32] = []

        /// Begins with the first child whose name is larger than `name`. If `name` is nil, begins
        /// with the first of all children.
        init(of parent: UInt32, after name: UnsafeRawBufferPointer?, in store: ZnodeStore) {
            var node = store[parent].children
            while node != ZnodeRecord.none {
                if let name, !NameOrder.isLess(name, store.name(of: node)) {
                    node = store[linksOf: node].right
                } else {
                    pending.append(node)
                    node = store[linksOf: node].left
                }
            }
        }

        mutating func next(in store: ZnodeStore) -> UInt32? {
            guard let child = pending.popLast() else { return nil }
            var node = store[linksOf: child].right
            while node != ZnodeRecord.none {
                pending.append(node)
                node = store[linksOf: node].left
            }
            return child
        }
    }
}

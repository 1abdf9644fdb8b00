package import Jute

/// The znodes with the same path in two trees. One of them may be missing.
package struct ZnodePair: Sendable {
    package var first: ZnodeID?
    package var second: ZnodeID?
}

/// Visits the znodes of a subtree in two trees side by side: level by level, and siblings in the order
/// of their names' bytes. It keeps only the folders that it has not opened yet.
package struct PairWalk {
    private let first: DataTree
    private let second: DataTree
    private let top: ZnodePair
    private let hiddenInFirst: Set<ZnodeID>
    private let hiddenInSecond: Set<ZnodeID>
    private let followsSecond: Bool

    /// A lookup by path takes about as long as this many steps from child to child.
    private static let stepsPerLookup: Int = 8

    /// - Parameters:
    ///   - first: The tree with the first znodes.
    ///   - second: The tree with the second znodes.
    ///   - top: The root of the subtree.
    ///   - hidden: Subtrees to leave out.
    ///   - followsSecond: Whether to leave out what only `first` has below `top`. The time then does
    ///     not depend on the size of `first`.
    package init(
        _ first: DataTree, _ second: DataTree, at top: ZnodePath, without hidden: [ZnodePath],
        followsSecond: Bool = false
    ) {
        self.first = first
        self.second = second
        self.top = ZnodePair(first: first.find(top), second: second.find(top))
        hiddenInFirst = Set(hidden.compactMap(first.find))
        hiddenInSecond = Set(hidden.compactMap(second.find))
        self.followsSecond = followsSecond
    }

    /// Calls `visit` with each pair, and with what it has returned for the pair's parent.
    package func run<State>(_ visit: (ZnodePair, _ parent: State?) -> State) {
        guard top.first != nil || top.second != nil else { return }
        // No recursion, because clients may create very deep trees.
        var level = [(folder: top, state: visit(top, nil))]
        while !level.isEmpty {
            for (folder, state) in exchange(&level, with: []) {
                forEachChild(of: folder) { child in
                    guard !isHidden(child) else { return }
                    let own = visit(child, state)
                    if first.childCount(child.first) + second.childCount(child.second) > 0 {
                        level.append((child, own))
                    }
                }
            }
        }
    }

    private func isHidden(_ pair: ZnodePair) -> Bool {
        pair.first.map(hiddenInFirst.contains) == true
            || pair.second.map(hiddenInSecond.contains) == true
    }

    private func forEachChild(of folder: ZnodePair, _ body: (ZnodePair) -> Void) {
        if followsSecond,
            first.childCount(folder.first) > Self.stepsPerLookup * second.childCount(folder.second)
        {
            guard let parent = folder.second else { return }
            return second.forEachChild(of: parent) { child in
                body(ZnodePair(first: first.find(second.path(of: child)), second: child))
                return true
            }
        }
        var leftCursor = first.childCursor(folder.first)
        var rightCursor = second.childCursor(folder.second)
        var left = leftCursor?.next(in: first.store)
        var right = rightCursor?.next(in: second.store)
        while left != nil || right != nil {
            var pair = ZnodePair(first: left.map(ZnodeID.init), second: right.map(ZnodeID.init))
            if let left, let right {
                let leftName = first.store.name(of: left)
                let rightName = second.store.name(of: right)
                if NameOrder.isLess(leftName, rightName) {
                    pair.second = nil
                } else if !NameOrder.isEqual(leftName, rightName) {
                    pair.first = nil
                }
            }
            if pair.first != nil { left = leftCursor?.next(in: first.store) }
            if pair.second != nil { right = rightCursor?.next(in: second.store) }
            if pair.second != nil || !followsSecond { body(pair) }
        }
    }
}

extension DataTree {
    /// All pairs of a `PairWalk` through this tree and another one. Empty if neither tree has `top`.
    @export(interface)
    package func paired(
        with other: DataTree, at top: ZnodePath, without hidden: [ZnodePath]
    ) -> [ZnodePair] {
        var pairs: [ZnodePair] = []
        PairWalk(self, other, at: top, without: hidden).run { pair, _ in pairs.append(pair) }
        return pairs
    }

    fileprivate func childCount(_ znode: ZnodeID?) -> Int {
        znode.map { Int(store[$0.number].childCount) } ?? 0
    }

    fileprivate func childCursor(_ znode: ZnodeID?) -> ZnodeStore.ChildCursor? {
        znode.map { ZnodeStore.ChildCursor(of: $0.number, after: nil, in: store) }
    }
}

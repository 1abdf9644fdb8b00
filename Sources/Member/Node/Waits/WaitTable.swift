import Jute
package import ZnodeTree

/// A table of everything that waits for changes of znodes: requests and streams.
///
/// When a znode changes, the time to find the matching waits depends on the depth of the znode's
/// path and on the number of matches. The number of other waits does not matter.
package struct WaitTable: Sendable {
    /// The id of a wait. Never reused.
    package struct ID: Hashable, Sendable {
        let number: Int
    }

    private struct Key: Hashable, Sendable {
        var path: ZnodePath
        var scope: Interest.Scope
    }

    /// The index of each group in `groups`, by path and scope. The groups for subtrees have a table
    /// of their own, which finds all subtrees that contain a path.
    private struct Numbers: Sendable {
        private var single: [Key: Int] = [:]
        private(set) var subtrees = SubtreeTable<Int>()

        subscript(key: Key) -> Int? {
            get { key.scope == .subtree ? subtrees[key.path.bytes[...]] : single[key] }
            set {
                if key.scope == .subtree {
                    subtrees[key.path.bytes[...]] = newValue
                } else {
                    single[key] = newValue
                }
            }
        }
    }

    /// A group contains all waits with the same path and scope. For each wait, it stores the kinds
    /// of changes that it waits for.
    private var groups: [[ID: Interest.Kinds]] = []
    /// The indices of empty groups, which can be used again.
    private var free: [Int] = []
    private var numbers = Numbers()
    private var waits: [ID: [Interest]] = [:]
    private var nextNumber = 0

    package init() {}

    /// The number of interests of all waits together.
    package private(set) var interestCount = 0

    /// Adds a wait for changes from now on. The wait stays until it is removed, even if its znode
    /// does not exist.
    package mutating func insert(_ interests: [Interest]) -> ID {
        let id = ID(number: nextNumber)
        nextNumber += 1
        add(id, interests)
        return id
    }

    /// Replaces the interests of a wait; does nothing if the wait has ended.
    package mutating func setInterests(_ id: ID, to interests: [Interest]) {
        guard waits[id] != nil else { return }
        remove(id)
        add(id, interests)
    }

    private mutating func add(_ id: ID, _ interests: [Interest]) {
        waits[id] = interests
        interestCount += interests.count
        for interest in interests {
            let key = Key(path: interest.path, scope: interest.scope)
            let number = numbers[key] ?? newGroup()
            numbers[key] = number
            groups[number][id, default: []].formUnion(interest.kinds)
        }
    }

    private mutating func newGroup() -> Int {
        if let number = free.popLast() { return number }
        groups.append([:])
        return groups.count - 1
    }

    /// Removes a wait. Does nothing if it was already removed.
    package mutating func remove(_ id: ID) {
        guard let interests = waits.removeValue(forKey: id) else { return }
        interestCount -= interests.count
        for interest in interests {
            let key = Key(path: interest.path, scope: interest.scope)
            // If two interests of a wait belong to the same group, the group may already be
            // removed.
            guard let number = numbers[key] else { continue }
            groups[number][id] = nil
            if groups[number].isEmpty {
                groups[number] = [:]
                free.append(number)
                numbers[key] = nil
            }
        }
    }

    /// The waits that match one of the changes. Each wait is listed once, the oldest first.
    /// `afterStep` is called after each change.
    package func matchingWaits(_ changes: [Change], afterStep: () -> Void = {}) -> [ID] {
        guard !waits.isEmpty else { return [] }
        var found = Found()
        for change in changes {
            match(change, into: &found)
            afterStep()
        }
        return found.waits.sorted { $0.number < $1.number }
    }

    /// The waits that match the changes of one transaction. Thousands of changes can match the same
    /// large group, so a group is searched only once for each kind of change.
    private struct Found {
        var waits: Set<ID> = []
        /// The kinds of changes for which each group was searched.
        var done: [Int: Interest.Kinds] = [:]
        /// For each parent path: the kinds of changes that were already searched for in all
        /// subtrees that contain this path.
        var subtrees: [ZnodePath: Interest.Kinds] = [:]
    }

    private func match(_ change: Change, into found: inout Found) {
        let kind = Interest.Kinds(change.kind)
        collect(numbers[Key(path: change.path, scope: .node)], kind: kind, found: &found)
        collectSubtrees(around: change, kind, &found)
        guard let parent = change.path.parent else { return }
        collect(numbers[Key(path: parent, scope: .children)], kind: kind, found: &found)
        if change.parent != nil {
            collect(numbers[Key(path: parent, scope: .node)], kind: .childrenChanged, found: &found)
            if let grandparent = parent.parent {
                collect(
                    numbers[Key(path: grandparent, scope: .children)], kind: .childrenChanged,
                    found: &found)
            }
        }
    }

    private func collectSubtrees(
        around change: Change, _ kind: Interest.Kinds, _ found: inout Found
    ) {
        if numbers.subtrees.isEmpty { return }
        let path = change.path.bytes[...]
        // If a znode was created or deleted, its parent's list of children has changed too. This
        // concerns all subtrees that contain the parent.
        let above = change.parent == nil ? kind : kind.union(.childrenChanged)
        if let parent = change.path.parent,
            !found.subtrees[parent, default: []].insert(above).inserted
        {
            return collect(
                numbers[Key(path: change.path, scope: .subtree)], kind: kind, found: &found)
        }
        numbers.subtrees.forEach(around: path) { top, number in
            collect(number, kind: top.count < path.count ? above : kind, found: &found)
        }
    }

    private func collect(_ number: Int?, kind: Interest.Kinds, found: inout Found) {
        guard let number, found.done[number, default: []].insert(kind).inserted else { return }
        for (wait, kinds) in groups[number] where !kinds.isDisjoint(with: kind) {
            found.waits.insert(wait)
        }
    }
}

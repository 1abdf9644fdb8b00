import APITypes
import Synchronization

/// The memory for the trees that requests keep beside the served one: earlier states and imports.
///
/// Clients that are not administrators share half of it. So their slow exports cannot prevent a rollback.
final class TreeBudget: Sendable {
    /// One request's part of the budget. It is free again when this object is released.
    final class Share: Sendable {
        private struct State {
            var bytes: Int = 0
            var refusal: Problem?
        }

        private let budget: TreeBudget
        private let isAdministrator: Bool
        /// What the served tree leaves for all shares.
        private let freeBytes: Int
        private let state: Mutex<State> = Mutex(State())

        fileprivate init(of budget: TreeBudget, isAdministrator: Bool, freeBytes: Int) {
            self.budget = budget
            self.isAdministrator = isAdministrator
            self.freeBytes = freeBytes
        }

        deinit { _ = take(-state.withLock { $0.bytes }) }

        /// The most that this share can get.
        private var maxBytes: Int { isAdministrator ? freeBytes : freeBytes / 2 }

        /// Why `grow` has returned false: `too-large` if the request would not fit alone, or `busy`.
        var refusal: Problem? { state.withLock { $0.refusal } }

        /// Returns whether the request may use this much memory in total.
        func grow(to bytes: Int) -> Bool {
            state.withLock { state in
                guard bytes > state.bytes else { return true }
                guard take(bytes - state.bytes) else {
                    state.refusal = bytes > maxBytes ? TreeBudget.tooLarge : TreeBudget.busy
                    return false
                }
                state.bytes = bytes
                return true
            }
        }

        /// Like `grow`, for an imported tree and its dry run. An import has a limit of its own, so it may
        /// always run alone, and beside small requests.
        ///
        /// - Throws: `busy`.
        func reserveImport(treeBytes: Int) throws(Problem) {
            guard grow(to: min(2 * treeBytes, maxBytes - maxBytes / 8)) else {
                throw TreeBudget.busy
            }
        }

        /// Returns whether the budget has these bytes. A negative number gives bytes back.
        private func take(_ bytes: Int) -> Bool {
            budget.used.withLock { used in
                let byAll = used.byAll + bytes
                let byOthers = used.byOthers + (isAdministrator ? 0 : bytes)
                let fits = byAll <= freeBytes && (isAdministrator || byOthers <= maxBytes)
                guard fits || bytes < 0 else { return false }
                used = (byAll, byOthers)
                return true
            }
        }
    }

    private static let tooLarge: Problem = Problem(
        .tooLarge,
        """
        This node has too little memory for the earlier state of so many znodes. Go in parts: \
        name the subtrees below this path one after the other. Or use a node with more memory.
        """)
    private static let busy: Problem = Problem(
        .busy, "Other rollbacks, imports or exports use the memory that this request needs.")

    private let maxBytes: Int
    private let used: Mutex<(byAll: Int, byOthers: Int)> = Mutex((0, 0))

    /// - Parameter maxBytes: The memory for all trees, including the served one.
    init(maxBytes: Int) { self.maxBytes = maxBytes }

    /// A share that has no memory yet. `servedBytes` is the size of the served tree.
    func share(isAdministrator: Bool, servedBytes: Int) -> Share {
        // A tree that has outgrown the memory still needs small repairs.
        let freeBytes = max(maxBytes / 32, maxBytes - servedBytes)
        return Share(of: self, isAdministrator: isAdministrator, freeBytes: freeBytes)
    }
}

import Access
import Replica
import Synchronization
import ZnodeTree

/// Notices when the newest backup still grants access that has been revoked.
final class BackedUpAccess: Sendable {
    private struct State {
        var version: Int
        /// The list at the last review.
        var list: AccessList?
        var isNarrowed: Bool = false
        /// Whether the last attempt was to make up for that.
        var wasNarrowed: Bool = false
    }

    private let served: ServedTree
    private let state: Mutex<State>

    init(_ served: ServedTree) {
        self.served = served
        state = Mutex(State(version: served.accessVersion, list: AccessList(in: served.view())))
    }

    /// Call it before the snapshot is taken.
    func noteBackup() {
        review()
        state.withLock { $0.wasNarrowed = exchange(&$0.isNarrowed, with: false) }
    }

    func isNarrowed(hasBackupFailed: Bool) -> Bool {
        review()
        return state.withLock { $0.isNarrowed || hasBackupFailed && $0.wasNarrowed }
    }

    private func review() {
        let version = served.accessVersion
        state.withLock { state in
            guard exchange(&state.version, with: version) != version else { return }
            let present = AccessList(in: served.view())
            if let present, state.list?.grantsMore(than: present) == true {
                state.isNarrowed = true
            }
            state.list = present
        }
    }
}

import Dispatch
import Jute
import Node
import Replica
import Synchronization
import ZnodeTree

/// Takes back the entries of requests that have given up.
final class LockEntryCleanup: Sendable {
    private let node: any NodeInterface
    private let timeout: Duration
    /// For each entry, how many calls of `withdraw` are not finished.
    private let withdrawals = Mutex<[ZnodePath: Int]>([:])

    init(_ node: any NodeInterface, timeout: Duration) {
        self.node = node
        self.timeout = timeout
    }

    /// Ends this request's use of an entry, for example because the client has disconnected before
    /// it got the answer. The client then does not know that it has an entry.
    ///
    /// Several requests can use the entry, even requests to other nodes. Two version numbers of the
    /// entry's znode count these requests: each `reuseEntry` increases `version`, and each `withdraw`
    /// increases `aversion`. The last `withdraw` deletes the entry.
    ///
    /// A node sends the writes for one entry one after the other. If it sent a thousand at once,
    /// only one would succeed in each round.
    func withdraw(_ entry: ZnodePath) {
        let isFirst = withdrawals.withLock { counts in
            counts[entry, default: 0] += 1
            return counts[entry] == 1
        }
        if isFirst { sendWithdrawal(entry) }
    }

    /// Ends the present withdrawal, and begins the next one of the same entry. If the entry is gone,
    /// ends all of them.
    private func endWithdrawal(_ entry: ZnodePath, isEntryGone: Bool = false) {
        let hasMore = withdrawals.withLock { counts in
            let remaining = isEntryGone ? 0 : counts[entry, default: 1] - 1
            counts[entry] = remaining > 0 ? remaining : nil
            return remaining > 0
        }
        if hasMore { sendWithdrawal(entry) }
    }

    private func sendWithdrawal(_ entry: ZnodePath) {
        let (stat, acl) = node.served.read { ($0.stat(of: entry), $0.acl(of: entry)) }
        guard let stat, let acl else { return endWithdrawal(entry, isEntryGone: true) }
        let isLast = stat.version == stat.aversion
        let write =
            isLast
            ? Write.delete(entry, .version(stat.version), recursive: false)
            : Write.setACL(entry, acl, .version(stat.aversion))
        let ended: @Sendable (WriteOutcome) -> Void = { [self] outcome in
            switch outcome {
            case .committed: endWithdrawal(entry)
            case .unavailable(.stopping): break
            case .refused(let refusal):
                switch refusal.reason {
                // After `stat` was read, another request has changed the entry, perhaps through
                // another node.
                case .conditionFailed, .contended, .sessionMoved:
                    sendWithdrawal(entry)
                case .noSpace: runAfterDelay { self.withdrawLater(entry) }
                // There is nothing left to do: the entry no longer exists, or its ACL does not
                // allow the write.
                default: endWithdrawal(entry)
                }
            case .unavailable: withdrawLater(entry)
            case .unknown:
                // This node does not know whether the write was applied. Try again only if the
                // entry shows that the write was not applied. If `aversion` were increased twice
                // for this request, the entry could be deleted while another request still uses it.
                withdrawLater(entry) { isLast || $0.aversion == stat.aversion }
            }
        }
        // Do not use the client's session for this write. The client may now use its session at
        // another node, and the leader would then refuse a write from this node.
        var caller = Caller(identities: [Identity(scheme: "super", id: "")])
        caller.mayWriteEntries = true
        caller.learnsLate = ended
        node.submit(write, caller, timeout: timeout) { outcome in
            // If the outcome is unknown, the replica later calls `learnsLate` with the real
            // outcome.
            if case .unknown = outcome { return }
            ended(outcome)
        }
    }

    /// Waits until there is a quorum, then sends a withdrawal again. Does nothing if the entry no
    /// longer exists, or if `isOpen` returns false for its stat.
    private func withdrawLater(
        _ entry: ZnodePath, if isOpen: @escaping @Sendable (Stat) -> Bool = { _ in true }
    ) {
        node.linearize(timeout: .seconds(60)) { [self] outcome in
            guard let stat = node.served.read({ $0.stat(of: entry) }) else {
                return endWithdrawal(entry, isEntryGone: true)
            }
            guard outcome == .ready else {
                return runAfterDelay { self.withdrawLater(entry, if: isOpen) }
            }
            if isOpen(stat) { sendWithdrawal(entry) } else { endWithdrawal(entry) }
        }
    }

    private func runAfterDelay(_ action: @escaping @Sendable () -> Void) {
        DispatchQueue.global().asyncAfter(deadline: .now() + 1, execute: action)
    }
}

import Jute
import PeerTransport
import Replica
import Synchronization
import Zab
import ZnodeTree

// Members that have applied the same transactions must have the same state. If their states differ,
// the memory, the disk or the program of a member has an error. So members compare their states all
// the time.

extension Members {
    /// Compares this node's digests with the other members' digests. If a quorum has a different
    /// state, starts a repair.
    func compareDigests() {
        guard node.status.isSynchronized else { return }
        let others = datedReports.filter(\.value.poll.isReachable).mapValues(\.report.digests)
        let verdict = DigestVerdict(
            own: node.digests, others: others, id: node.id, quorum: options.quorum)
        let isNew = digestWatch.take(verdict)
        switch verdict {
        case .undecided(let zxid) where isNew:
            node.recovery.warn("states differ at \(zxid), and no quorum agrees on one")
        case .outvotes(let peers) where isNew:
            node.recovery.warn("the state of \(peers.listed) differs from a quorum's")
        case .outvoted(let zxid, _):
            takeLeadersState("a quorum has a different state at \(zxid)")
        default: break
        }
        if digestWatch.hasFoundRot { replaceDamagedMemory() }
    }

    /// Whether the synchronized members are a quorum without this node. If not, this node must not
    /// give up its state: there would be no leader, and a wrong state is better than no leader.
    private var isDispensable: Bool {
        let others = datedReports.filter {
            $0.value.poll.isReachable && $0.value.report.isSynchronized
        }
        return options.quorum.isQuorum(Set(others.keys))
    }

    /// Gets the leader's state. If the others need this node, restarts it instead: its disk has the
    /// right state, because damaged memory is never saved.
    private func replaceDamagedMemory() {
        let reason = "the state in memory is damaged"
        if isDispensable { return takeLeadersState(reason) }
        guard digestWatch.mayRepair() else { return }
        node.recovery.warn("\(reason): restarting with the state on the disk")
        node.recovery.restartNow()
    }

    /// Replaces this node's state with the leader's state, unless the others need this node. If this
    /// node leads, it gives up its role first.
    private func takeLeadersState(_ reason: String) {
        guard isDispensable, digestWatch.mayRepair() else { return }
        node.distrust("\(reason): getting the leader's state")
    }

    /// Computes the digest of the whole state again, and compares it with the digest that every
    /// write updates. Only this comparison finds damaged memory in znodes that are never written.
    func scrub() async {
        let view = node.served.view()
        let isIntact = await Task.detached(priority: .utility) {
            view.recomputedDigest() == view.digest
        }.value
        if !isIntact, !digestWatch.hasFoundRot {
            node.recovery.warn("the state in memory is damaged, at \(view.lastApplied)")
        }
        digestWatch.scrubbed(hasFoundRot: !isIntact)
    }
}

/// The result of the last comparison of digests, and the time of the last repair.
package final class DigestWatch: Sendable {
    private struct State {
        var verdict = DigestVerdict.same
        var repairs = Throttle()
        var scrubs = 0
        var hasFoundRot = false
    }

    private let state = Mutex(State())

    /// The shortest time between two repairs. Without it, a repair that does not help would be
    /// repeated all the time.
    private static let pause = Duration.seconds(60)

    var verdict: DigestVerdict { state.withLock { $0.verdict } }
    package var scrubs: Int { state.withLock { $0.scrubs } }

    /// - Returns: Whether the verdict has changed.
    func take(_ verdict: DigestVerdict) -> Bool {
        state.withLock { exchange(&$0.verdict, with: verdict) } != verdict
    }

    /// Whether the state in memory was found damaged, and no repair has started yet.
    var hasFoundRot: Bool { state.withLock { $0.hasFoundRot } }

    func scrubbed(hasFoundRot: Bool) {
        state.withLock { state in
            state.scrubs += 1
            state.hasFoundRot = hasFoundRot
        }
    }

    func mayRepair() -> Bool {
        state.withLock { state in
            guard state.repairs.isDue(after: DigestWatch.pause) else { return false }
            state.hasFoundRot = false
            return true
        }
    }
}

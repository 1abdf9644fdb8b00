package import Jute
import Zab
import ZnodeTree

extension Replica {
    func statusChanged(_ status: Status, _ now: Milliseconds) {
        let wasSynchronized = exchange(&self.status, with: status).isSynchronized
        environment.statusChanged(status)
        // An observer has become a voter, or a voter an observer. Its connection is the same.
        if wasSynchronized, status.isSynchronized { return }
        if wasSynchronized { keepalives.lostLeader(now: now) }
        leadership = nil
        ownership.forgetRevalidations()
        if status.isSynchronized {
            if peer.state.memberships?.committed.version ?? .zero > .zero {
                served.write { consensus.setConfig(in: &$0, time: environment.wallClock) }
            }
            resolveLostWrites(status, now)
            ownership.leaderChanged(after: peer.state.log.lastLogged)
            if status.role == .leading { beginLeading(now) } else { used.reportAllAgain() }
            releaseAppliedReads()
            openGatewaySession(now)
            dispatchParked(now)
            retryKeepalives(now)
            beginReads(now)
        } else if status.phase == .election {
            counted.elections += 1
            reads.abandonRounds()
            for renewal in reads.takeKeepalives() { retryOrFailKeepalive(renewal) }
            endKeepalives()
        }
    }

    private func beginLeading(_ now: Milliseconds) {
        leadership = Leadership(
            consensus, served: served, options: options, environment: environment, now: now)
        updateLeadershipLimits()
        leadership?.begin(creating: missingSystemZnodes(), now)
    }

    /// The operations that create what Aviary itself needs, and the tree lacks.
    @export(interface)
    package func missingSystemZnodes() -> [Operation] {
        SystemZnodes.createOperations(in: served, using: &random)
    }

    var isAviaryLeading: Bool { status.isSynchronized && status.isLedByAviary }
}

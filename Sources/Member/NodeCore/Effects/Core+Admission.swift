package import Jute
import Logging
import Replica
import Zab
import ZnodeTree

// Which other servers this node works with.
extension Core {
    package func receive(_ notification: Notification, from sender: PeerID) {
        guard admits(sender, obeysAccessList: notification.obeysAccessList) else { return }
        step(.notification(notification, from: sender))
    }

    /// Whether a learner may go on after its first packet.
    func admits(_ learner: LearnerConnection, after packet: QuorumPacket) -> Bool {
        // The leader reports a malformed packet.
        guard let info = try? LearnerInfo(data: packet.data) else { return true }
        let id = info.id ?? -1
        guard admits(id, obeysAccessList: info.obeysAccessList) else { return false }
        updateKnownServers()
        let hosts = knownServers.hosts(of: id, now: now)
        let problem =
            hosts.isEmpty ? "it is no member" : links.certificateProblem(of: learner, for: hosts)
        if let problem { operatorLog.reportRefusedLearner(id, because: problem, now: now) }
        return problem == nil
    }

    /// A ZooKeeper server would ignore revocations, and show the access list to its clients. So an
    /// ensemble with such a list treats it as if it were down.
    private func admits(_ server: PeerID, obeysAccessList: Bool) -> Bool {
        if obeysAccessList || !served.read({ $0.hasAccessList }) { return true }
        operatorLog.reportZooKeeperMember(server, now: now)
        return false
    }

    func updateKnownServers() {
        let present = replica?.peer.state.memberships?.presentServers ?? settings.membership.servers
        guard knownServers.update(present, now: now) else { return }
        schedule(after: KnownServers.grace) { $0.closeRemovedLearners() }
    }

    private func closeRemovedLearners() {
        for learner in statusBuilder.learnerConnections {
            guard let id = replica?.peer.peer(of: learner),
                knownServers.hosts(of: id, now: now).isEmpty
            else { continue }
            logger.notice("server \(id) is no longer served, because it was removed")
            links.close(learner)
            learnerDidClose(learner)
        }
    }
}

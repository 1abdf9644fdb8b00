package import Jute
import Replica
import Zab
import ZnodeTree

// A ZooKeeper server would ignore revocations, and show the access list to its clients. So an ensemble
// with such a list treats it as if it were down.
extension Core {
    package func receive(_ notification: Notification, from sender: PeerID) {
        guard admits(sender, obeysAccessList: notification.obeysAccessList) else { return }
        step(.notification(notification, from: sender))
    }

    /// Whether a learner may go on after its first packet.
    func admits(learner packet: QuorumPacket) -> Bool {
        // The leader reports a malformed packet.
        guard let info = try? LearnerInfo(data: packet.data) else { return true }
        return admits(info.id ?? -1, obeysAccessList: info.obeysAccessList)
    }

    private func admits(_ server: PeerID, obeysAccessList: Bool) -> Bool {
        if obeysAccessList || !served.read({ $0.hasAccessList }) { return true }
        operatorLog.reportZooKeeperMember(server, now: now)
        return false
    }
}

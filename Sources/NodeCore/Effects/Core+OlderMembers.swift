package import Jute
import Replica
import Zab
import ZnodeTree

// ZooKeeper and older nodes would ignore revocations, and show the access list to their clients. So an
// ensemble with such a list treats them as if they were down.
extension Core {
    package func receive(_ notification: Notification, from sender: PeerID) {
        guard
            admits(
                sender, obeys: notification.obeysAccessList,
                extended: notification.obeysExtendedList)
        else { return }
        step(.notification(notification, from: sender))
    }

    /// Whether a learner may go on after its first packet.
    func admits(learner packet: QuorumPacket) -> Bool {
        // The leader reports a malformed packet.
        guard let info = try? LearnerInfo(data: packet.data) else { return true }
        return admits(info.id ?? -1, obeys: info.obeysAccessList, extended: info.obeysExtendedList)
    }

    private func admits(_ server: PeerID, obeys: Bool, extended: Bool) -> Bool {
        if extended || !served.read({ obeys ? $0.hasExtendedAccessList : $0.hasAccessList }) {
            return true
        }
        operatorLog.reportOlderMember(server, lacksOnlyExtension: obeys, now: now)
        return false
    }
}

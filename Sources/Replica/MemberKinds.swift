import Jute
import Zab
import ZnodeTree

/// What this node knows of the programs that the other members run.
struct MemberKinds {
    private enum Sign {
        case aviary
        /// The message looked like ZooKeeper's. So does that of an Aviary observer without data.
        case plain(appliedThen: Zxid)
    }

    /// What the last election message of each member has shown.
    private var signs: [PeerID: Sign] = [:]

    mutating func heard(_ message: Notification, from sender: PeerID, applied: Zxid) {
        guard Server.ids.contains(sender) else { return }
        let isAviarys =
            message.ensemble != nil || message.standing != nil || message.emptiness != nil
        signs[sender] = isAviarys ? .aviary : .plain(appliedThen: applied)
    }

    /// False if the member runs ZooKeeper, or if this is unknown.
    func isAviary(_ member: PeerID, in tree: DataTree) -> Bool {
        let announcedAt = tree.stat(of: SystemPath.node(member))?.czxid ?? .zero
        return switch signs[member] {
        case .aviary: true
        case .plain(let applied): announcedAt > applied
        case nil: announcedAt > .zero
        }
    }
}

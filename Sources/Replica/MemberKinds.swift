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

    /// What the last announcement of each member has said. It is kept while the member is down.
    private var readsLargeRecords: [PeerID: Bool] = [:]

    /// Whether all these members read records above `juteMaximumLength`.
    ///
    /// - Parameters:
    ///   - members: The other members.
    ///   - tree: The state with their announcements.
    ///   - isConfirmed: The answer for ZooKeeper, and for members of which nothing is known.
    /// - Returns: False if one of them is an older Aviary.
    mutating func allReadLargeRecords(_ members: [PeerID], in tree: DataTree, isConfirmed: Bool)
        -> Bool
    {
        for member in members {
            guard let data = tree.data(of: SystemPath.node(member)) ?? nil else { continue }
            readsLargeRecords[member] = data.contains(Array(Replica.largeRecordsMark.utf8))
        }
        return members.allSatisfy {
            isAviary($0, in: tree) ? readsLargeRecords[$0] ?? isConfirmed : isConfirmed
        }
    }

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

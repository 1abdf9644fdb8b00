import NodeCore
import Replica
import Zab
package import ZnodeTree

// The status in the words of ZooKeeper's command `mntr`.
extension NodeStatus {
    package var isStandalone: Bool {
        membership.servers.count <= (mayStandAlone && !allowsChanges ? 1 : 0)
    }
    package var serverState: String { isStandalone ? "standalone" : role.rawValue }
    package var peerState: String { "\(role) - \(protocolStatus.phase.rawValue)" }

    /// The numbers that do not depend on the port of the clients.
    package func monitoredNumbers(of tree: DataTree) -> [(key: String, value: Int)] {
        var numbers = [
            ("znode_count", tree.nodeCount), ("ephemerals_count", tree.ephemeralCount),
            ("approximate_data_size", tree.dataBytes), ("global_sessions", tree.sessionCount),
            ("local_sessions", 0), ("digest_mismatches_count", counters.digestMismatches),
        ]
        if let (count, limit) = openDescriptors() {
            numbers += [
                ("open_file_descriptor_count", count), ("max_file_descriptor_count", limit),
            ]
        }
        if isStandalone { return numbers }
        let voters = quorum.voters
        numbers.append(("quorum_size", voters.count))
        guard role == .leading else { return numbers }
        let synchronized = learners.filter(\.isActive).map(\.id)
        return numbers + [
            ("learners", learners.count),
            ("synced_followers", synchronized.count(where: voters.contains)),
            ("synced_observers", synchronized.count { !voters.contains($0) }),
            ("synced_non_voting_followers", 0),
        ]
    }
}

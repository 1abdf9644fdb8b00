package import APITypes
package import Jute
import Replica
import ZnodeTree

extension DataTree {
    /// The members that may be ZooKeeper servers. An access list keeps those out, so then even a member
    /// that has not started yet cannot be one.
    func membersNotKnownAsAviary(among members: [PeerID]) -> [PeerID] {
        hasAccessList ? [] : members.filter { !hasRecord(ofMember: $0) }
    }

    /// Refuses a change that a ZooKeeper server among these members would not understand.
    package func requireUpgraded(_ members: [PeerID]) throws(Problem) {
        let unknown = Set(membersNotKnownAsAviary(among: members))
        guard unknown.isEmpty else {
            throw Problem(
                .needsUpgrade,
                """
                These members are not known to run Aviary, and ZooKeeper would not obey: \
                \(unknown.listed). Replace, start or remove them first.
                """)
        }
    }
}

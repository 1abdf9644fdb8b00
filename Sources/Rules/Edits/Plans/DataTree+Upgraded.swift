package import APITypes
package import Jute
import Replica
import ZnodeTree

extension DataTree {
    /// Refuses a change that a ZooKeeper server among these members would not understand. An access list
    /// keeps those out, so then even a member that has not started yet cannot be one.
    package func requireUpgraded(_ members: [PeerID]) throws(Problem) {
        let unknown = Set(hasAccessList ? [] : members.filter { !hasRecord(ofMember: $0) })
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

import Jute
import Node
import NodeCore
import Replica
import ZnodeTree

// For changes that every member must obey, such as a revocation.

extension DataTree {
    /// Refuses a change that one of these members would not understand.
    func requireUpgraded(_ members: [PeerID], extended: Bool = false) throws(Problem) {
        let old = Set(
            members.filter {
                extended ? !hasExtendedRecord(ofMember: $0) : !hasRecord(ofMember: $0)
            })
        guard old.isEmpty else {
            throw Problem(
                .needsUpgrade,
                """
                These members are not known to run Aviary \(extended ? "0.5" : "0.4") or later, and would not obey: \
                \(old.listed). Upgrade, start or remove them first.
                """)
        }
    }
}

extension Members {
    /// The members that have not reported in time that they have applied a transaction. Reports come
    /// every second.
    func unconfirmed(_ zxid: Zxid, _ call: Call) async -> [PeerID] {
        let deadline = ContinuousClock.now + min(.seconds(3), call.timeLeft)
        while true {
            let reports = datedReports
            let open = call.site.node.status.otherMembers.filter { id in
                reports[id].map {
                    !$0.isReachable || !$0.report.isSynchronized || $0.report.zxid < zxid
                } ?? true
            }
            if open.isEmpty || .now > deadline { return open }
            do { try await Task.sleep(for: .milliseconds(50)) } catch { return open }
        }
    }
}

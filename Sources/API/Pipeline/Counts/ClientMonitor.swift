import Access
import Monitoring
import Node
import Synchronization

/// Looks at this node's clients, for the notices in its report.
package final class ClientMonitor: Sendable {
    private let node: any NodeInterface
    private let access: CommittedAccessList
    private let counts: ClientCounts
    private let keyRefusals: Mutex<KeyRefusals> = Mutex(KeyRefusals())
    private let found: Mutex<[ClientNotice]> = Mutex([])

    /// Keeps the report, and the output of `aviary status`, short.
    private static let maxTokens: Int = 20

    init(node: any NodeInterface, access: CommittedAccessList, counts: ClientCounts) {
        self.node = node
        self.access = access
        self.counts = counts
    }

    /// The result of the last `refreshNotices`.
    var notices: [ClientNotice] { found.withLock { $0 } }

    func noteRefusedKey(of name: String) {
        keyRefusals.withLock { $0.add(name, now: node.steadyTime) }
    }

    package func refreshNotices() {
        var notices = tokenNotices()
        if let keys = keyRefusals.withLock({ $0.notice(now: node.steadyTime) }) {
            notices.append(keys)
        }
        found.withLock { $0 = notices }
    }

    /// What each name has asked of this node since its start. A waiting request is a present use.
    package func usage() -> [String: ClientUsage] {
        let now = node.wallClock
        var usage = counts.usage(now: now)
        for wait in node.waits.descriptions {
            let name = wait.name ?? ClientCounts.anonymous
            usage[name, default: ClientUsage()].subscriptions += 1
            usage[name]?.lastUse = now
        }
        return usage
    }

    private func tokenNotices() -> [ClientNotice] {
        let now = node.wallClock
        guard let endings = access.table.list?.clients.expiringTokens(at: now), !endings.isEmpty
        else {
            return []
        }
        let usage = usage()
        let used = endings.filter { $0.isInUse(lastUse: usage[$0.name]?.lastUse, now: now) }
        return used.prefix(Self.maxTokens).map {
            ClientNotice(
                now < $0.end ? .tokenExpires : .tokenExpired, name: $0.name,
                daysLeft: $0.daysLeft(at: now))
        }
    }
}

package import Access
import Node
import NodeCore
import Replica
import Synchronization

/// The access list of the served tree. It is read again only after a change.
package final class CommittedAccessList: Sendable {
    private let node: any NodeInterface
    private let served: ServedTree
    private let expiries = Atomic(0)
    /// The latest reading of the wall clock since the last review.
    private let latestTime: Atomic<Int64> = Atomic(.min)
    /// A version of the list that has no public subtree.
    private let privateVersion: Atomic<Int> = Atomic(-1)
    /// A version of the list that has a public subtree.
    private let publicVersion: Atomic<Int> = Atomic(-1)
    private let announced = Atomic(0)
    private let known = Mutex<(version: Int, table: AccessTable)>((-1, AccessTable(nil, now: 0)))

    init(_ node: any NodeInterface) {
        self.node = node
        served = node.served
    }

    /// Grows when a verdict may have changed.
    var version: Int { served.accessVersion + expiries.load(ordering: .acquiring) }

    /// False from the node's start until it has synchronized.
    var isTrusted: Bool { node.roleSummary.hasServed }

    package var table: AccessTable {
        known.withLock { known in
            if case let version = version, version != known.version {
                let now = node.wallClock
                latestTime.max(now, ordering: .relaxed)
                known = (version, AccessTable(AccessList(in: served.view()), now: now))
            }
            return known.table
        }
    }

    package var publicSubtrees: PublicSubtrees { table.list?.publicSubtrees ?? PublicSubtrees() }

    /// Each response asks this, so it takes a lock only after a change of the list.
    var hasPublicSubtrees: Bool {
        let version = served.accessVersion
        if version == privateVersion.load(ordering: .relaxed) { return false }
        if version == publicVersion.load(ordering: .relaxed) { return true }
        if publicSubtrees.isEmpty {
            privateVersion.store(version, ordering: .relaxed)
            return false
        }
        publicVersion.store(version, ordering: .relaxed)
        return true
    }

    package var issuers: IssuerRegistry { table.list?.issuers ?? IssuerRegistry() }

    /// Lets credentials expire, and ends the waits of clients whose rights have changed.
    package func checkExpiryAndRights() {
        let now = node.wallClock
        // A token that a fast clock has ended is valid again.
        let hasGoneBack = now < latestTime.exchange(now, ordering: .relaxed)
        if hasGoneBack || table.nextExpiry <= now { expiries.add(1, ordering: .releasing) }
        let version = version
        if announced.exchange(version, ordering: .relaxed) != version, table.list != nil {
            node.waits.recheck(nil)
        }
    }
}

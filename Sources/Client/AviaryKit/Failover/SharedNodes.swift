import Synchronization

/// The known nodes of a client, and of all clients that are derived from it.
package final class SharedNodes: Sendable {
    let known: Mutex<KnownNodes>
    /// Gets each new list of members.
    let onList: @Sendable (String) -> Void

    package init(_ nodes: KnownNodes, onList: @escaping @Sendable (String) -> Void = { _ in }) {
        known = Mutex(nodes)
        self.onList = onList
    }

    package var current: KnownNodes { known.withLock { $0 } }
}

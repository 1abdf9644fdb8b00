package import Jute
package import NIOCore
package import Replica
import Storage
package import Zab
package import ZnodeTree

/// A component that shares the replica's thread: the port for ZooKeeper's clients. All methods are
/// called on this thread.
package protocol ReplicaCompanion: AnyObject {
    /// Called right after a transaction is applied, before the next one.
    func applied(_ result: TxnResult)
    /// Called when a leader's whole state has replaced the served state.
    func stateReplaced()
    /// Called when the replica's status has changed, or when the replica has stopped.
    func statusChanged()
    /// Called at the end of each batch. Only here may the companion give requests to the replica.
    func work()
    /// Called after `work`, when the batch's packets to other members are sent.
    func flush()
    /// Called when the node stops. No other call follows.
    func stop()
}

/// What a companion may use of its node, on the replica's thread.
package struct ReplicaThread {
    private let loop: NodeLoop
    package let replica: Replica

    init(_ loop: NodeLoop) {
        guard let replica = loop.replica else { preconditionFailure("the node has stopped") }
        self.loop = loop
        self.replica = replica
    }

    package var eventLoop: any EventLoop { loop.eventLoop }
    package var now: Milliseconds { loop.now }
    package var settings: NodeSettings { loop.settings }
    /// For how long a write usually waits while the history is behind.
    package static let longestDelay = WriteQueue.longestSmallDelay

    /// Which writes must wait, because too much of the history is not on the disk yet. The limits
    /// are those of `WriteQueue`. With lower ones, its clients could stop all of these writes.
    ///
    /// - Parameter haveWaited: Whether the writes have waited for `longestDelay`.
    /// - Returns: Whether all writes must wait, and from which size on they must wait anyway.
    package func delayedWrites(haveWaited: Bool) -> (all: Bool, fromBytes: Int) {
        let history = loop.storage.history
        guard history.isBehind else { return (false, .max) }
        return (
            !haveWaited || history.isNearlyLost, history.isFarBehind ? WriteQueue.largeWrite : .max
        )
    }

    /// The present status.
    package func status() -> NodeStatus {
        loop.publishStatus(now)
        return loop.shared.status
    }

    /// The digests of the served state after every 128th transaction, the oldest first.
    package var digests: [(zxid: Zxid, digest: UInt64)] { loop.digests.recent }

    /// Must be called before the node starts, and only once.
    package func add(_ companion: any ReplicaCompanion) { loop.companion = companion }

    /// Begins a batch, unless one is open. So `work` and `flush` are called in this turn.
    package func wake() { loop.batch { _, _ in } }
}

/// The numbers of the port for ZooKeeper's clients, for metrics.
package struct ClientPortCounts: Sendable {
    package var connections = 0
    package var watches = 0
    package var packets = 0
    package var memoryBytes = 0

    package init() {}
}

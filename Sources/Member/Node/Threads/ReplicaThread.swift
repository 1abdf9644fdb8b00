package import Jute
package import NIOCore
package import NodeCore
package import Replica
import Storage
package import Zab
import ZnodeTree

/// What a `ReplicaThreadService` may use of its node, on the replica's thread.
package struct ReplicaThread {
    package let core: Core
    package let replica: Replica
    package let eventLoop: any EventLoop

    init(_ loop: NodeLoop) {
        guard let core = loop.core, let replica = core.replica else {
            preconditionFailure("the node has stopped")
        }
        self.core = core
        self.replica = replica
        eventLoop = loop.bound.eventLoop
    }

    package var now: Milliseconds { monotonicMillis() }
    package var settings: NodeSettings { core.settings }

    /// The present status.
    package func status() -> NodeStatus {
        core.publishStatus()
        return core.statusPublisher.status(now: now)
    }

    /// The digests of the served state after every 128th transaction, the oldest first.
    package var digests: [(zxid: Zxid, digest: UInt64)] { core.digests.recent }

    /// Must be called before the node starts, and only once.
    package func add(_ service: any ReplicaThreadService) { core.service = service }

    /// Begins a batch, unless one is open. So `submitRequests` and `flush` are called in this turn.
    package func wake() { core.beginBatch() }
}

/// The numbers of the port for ZooKeeper's clients, for metrics.
package struct ClientPortCounts: Sendable {
    package var connections = 0
    package var watches = 0
    package var packets = 0
    package var memoryBytes = 0

    package init() {}
}

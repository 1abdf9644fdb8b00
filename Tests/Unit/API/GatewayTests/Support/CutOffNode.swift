import Dispatch
import Gateway
import GatewayTesting
import Jute
import Logging
import Node
import NodeCore
import Pipeline
import Replica
import Storage
import Synchronization

/// A real node that learns late of the outcome of its first write. After that, it gets a few
/// confirmations from its leader, each with its own delay, and then none.
final class CutOffNode: WrappedNode {
    let node: Node
    private let delay: Int
    private let hasWritten: Atomic<Bool>
    private let confirmations: Mutex<ArraySlice<Int>>

    /// Another client's write, which comes just before the first one.
    private let rival: Write?

    /// All delays are in seconds. Without `delay`, the node is cut off from the beginning.
    init(_ node: Node, delay: Int?, confirmations: [Int], rival: Write?) {
        hasWritten = Atomic(delay == nil)
        (self.node, self.rival) = (node, rival)
        self.delay = delay ?? 0
        self.confirmations = Mutex(confirmations[...])
    }

    func submit(
        _ write: Write, _ caller: Caller, timeout: Duration,
        complete: @escaping SendableWriteCompletion
    ) {
        let isFirst = !hasWritten.exchange(true, ordering: .relaxed)
        if isFirst, let rival {
            var other = Caller(identities: [Identity(scheme: "super", id: "")])
            other.mayRetype = true
            node.submit(rival, other, timeout: timeout) { _ in }
        }
        let due = DispatchTime.now() + .seconds(isFirst ? delay : 0)
        node.submit(write, caller, timeout: timeout) { outcome in
            DispatchQueue.global().asyncAfter(deadline: due) { complete(outcome) }
        }
    }

    func linearize(timeout: Duration, complete: @escaping SendableReadCompletion) {
        guard hasWritten.load(ordering: .relaxed) else {
            return node.linearize(timeout: timeout, complete: complete)
        }
        guard let delay = confirmations.withLock({ $0.popFirst() }) else {
            return complete(.unavailable)
        }
        DispatchQueue.global().asyncAfter(deadline: .now() + .seconds(delay)) { complete(.ready) }
    }
}

extension LoneGateway {
    /// A second gateway, which sees this node through a `CutOffNode`.
    func cutOff(after delay: Int? = nil, confirmations: [Int], rival: Write? = nil) -> Gateway {
        var options = GatewayOptions()
        options.cluster.dataDirectory = folder
        options.requestTimeout = rival == nil ? options.requestTimeout : .seconds(120)
        return Gateway(
            node: CutOffNode(node, delay: delay, confirmations: confirmations, rival: rival),
            options: options,
            snapshots: SnapshotCatalog(in: folder + "/version-2", on: PosixDisk()),
            members: ClusterMonitor(node, .init()), disk: PosixDisk(),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }
}

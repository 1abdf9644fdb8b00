import Dispatch
import Node
import Pipeline
import Synchronization

/// What all readers of events share.
final class EventSource: Sendable {
    let node: any NodeInterface
    let members: ClusterMonitor
    let authenticator: Authenticator
    let context: GatewayContext
    /// The total size, in bytes, of the long pieces that event streams are still sending, see
    /// `EventStream.reserveMemory`.
    let unreadEvents = Atomic(0)
    /// The queue for pieces that take long to make. They would delay other connections if they were
    /// made on an HTTP thread.
    let catchingUp = DispatchQueue(label: "aviary.streams", qos: .userInitiated)

    init(context: GatewayContext, members: ClusterMonitor, authenticator: Authenticator) {
        self.context = context
        node = context.node
        self.members = members
        self.authenticator = authenticator
    }
}

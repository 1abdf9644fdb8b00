import Node
import Synchronization

/// A real node whose clocks, as the gateway sees them, move only when a test says so.
final class TimedNode: WrappedNode {
    let node: Node
    private let clocks = Mutex((wall: Int64(0), steady: Duration.zero))

    init(_ node: Node) { self.node = node }

    var wallClock: Int64 { clocks.withLock { $0.wall } }
    var steadyTime: Duration { clocks.withLock { $0.steady } }

    func jump(seconds: Int64) { clocks.withLock { $0.wall += 1_000 * seconds } }
    func pass(seconds: Int) { clocks.withLock { $0.steady += .seconds(seconds) } }
}

import AviaryKit
import Synchronization

/// Probes the nodes at which requests are waiting, once for all, and ends these waits at a bad node.
final class NodeWatch: Sendable {
    private struct Wait {
        let node: Endpoint
        let since: ContinuousClock.Instant = .now
        let leave: @Sendable () -> Void
    }

    private struct State {
        var waits: [Int: Wait] = [:]
        var lastNumber: Int = 0
        /// The nodes that have a task of `watch`.
        var watched: Set<Endpoint> = []
    }

    private static let interval: Duration = .seconds(1)

    private let nodes: SharedNodes
    private let transport: any AviaryTransport
    private let state: Mutex<State> = Mutex(State())

    /// `transport` sends the probes.
    init(_ nodes: SharedNodes, transport: any AviaryTransport) {
        self.nodes = nodes
        self.transport = transport
    }

    /// Runs `work`, and cancels it if its node is left.
    func during<Value: Sendable>(
        _ node: Endpoint, _ work: @escaping @Sendable () async -> Value
    ) async -> Value {
        let task = Task(operation: work)
        let end = begin(at: node) { task.cancel() }
        defer { end() }
        return await withTaskCancellationHandler {
            await task.value
        } onCancel: {
            task.cancel()
        }
    }

    /// Notes a wait. The result must be called at its end.
    func begin(at node: Endpoint, leave: @escaping @Sendable () -> Void) -> @Sendable () -> Void {
        let number = state.withLock { state in
            state.lastNumber += 1
            state.waits[state.lastNumber] = Wait(node: node, leave: leave)
            return state.lastNumber
        }
        return { self.state.withLock { $0.waits[number] = nil } }
    }

    /// Probes until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            repeat {
                for node in nodes.current.all
                where state.withLock({ $0.watched.insert(node).inserted }) {
                    group.addTask { await self.watch(node) }
                }
            } while await pause(Self.interval)
        }
    }

    private func watch(_ node: Endpoint) async {
        var verdict = NodeVerdict()
        var lastProbe = ContinuousClock.now
        defer { state.withLock { _ = $0.watched.remove(node) } }
        while await pause(max(.zero, lastProbe + Self.interval - .now)) {
            lastProbe = .now
            // Most requests are over in a moment, and need no probe.
            guard waits(at: node).contains(where: { lastProbe - $0.since > Self.interval / 2 })
            else {
                guard nodes.current.all.contains(node) || !waits(at: node).isEmpty else { return }
                verdict = NodeVerdict()
                continue
            }
            let probe = await probe(node)
            let isAnotherReady = probe == .unready ? await isAnyReady(except: node) : false
            guard verdict.note(probe, isAnotherReady: isAnotherReady) else { continue }
            for wait in waits(at: node) { wait.leave() }
        }
    }

    private func waits(at node: Endpoint) -> [Wait] {
        state.withLock { $0.waits.values.filter { $0.node == node } }
    }

    private func isAnyReady(except node: Endpoint) async -> Bool {
        for other in nodes.current.all where other != node {
            if await probe(other) == .ready { return true }
        }
        return false
    }

    private func probe(_ node: Endpoint) async -> NodeVerdict.Probe {
        let reply = await transport.send(
            Request(.GET, "/readyz"), to: node, patience: Self.interval)
        // A balancer may pass on only /v1, so its own page below 500 is no bad sign.
        guard case .success(let answer) = reply else { return .silent }
        return answer.status < 500 ? .ready : .unready
    }
}

/// A transport whose requests do not go on waiting at a node that is frozen or cut off.
struct WatchedTransport: AviaryTransport {
    let transport: any AviaryTransport
    let watch: NodeWatch

    func send(_ request: Request, to endpoint: Endpoint, patience: Duration) async
        -> Result<Answer, TransportFailure>
    {
        var request = request
        request.supervise = { end in watch.begin(at: endpoint) { end("it is silent or not ready") }
        }
        return await transport.send(request, to: endpoint, patience: patience)
    }
}

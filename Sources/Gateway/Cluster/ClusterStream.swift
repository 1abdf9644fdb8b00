import HTTPServer
import Node
import Synchronization

/// Sends the state of the cluster as Server-Sent Events: one event at every change, and one event
/// every second. A dashboard needs only this connection.
final class ClusterStream: Sendable {
    private struct State {
        var wait: WaitService.ID?
        var isDrained = false
        var tag: EntityTag?
        var isOver = false
    }

    private static let interval = Duration.seconds(1)

    private let gateway: Gateway
    private let stream: HTTPBodyStream
    /// Keeps the client's session alive.
    private let use: SessionUse?
    private let state = Mutex(State())

    private init(_ gateway: Gateway, _ call: Call) {
        let stream = HTTPBodyStream()
        self.gateway = gateway
        self.stream = stream
        use = gateway.node.sessionUses.begin(call.session, silence: { stream.peerSilence })
    }

    /// Opens a stream.
    ///
    /// - Throws: `busy` if too many requests are waiting.
    static func open(_ gateway: Gateway, _ call: Call) throws(Problem) -> HTTPBodyStream {
        let opened = ClusterStream(gateway, call)
        let id = try gateway.beginWait(call, Gateway.clusterWaits, [], for: interval, opened.take)
        opened.begin(id)
        return opened.stream
    }

    private func begin(_ id: WaitService.ID) {
        state.withLock { $0.wait = id }
        stream.onClosed { self.end() }
        stream.onStopping {
            var message: [UInt8] = []
            message.append(event: "bye", data: Array("{}".utf8))
            self.stream.write(message, flush: false)
            self.end()
        }
        stream.onDrained {
            self.state.withLock { state in
                state.isDrained = true
                if state.tag == nil { self.send(self.gateway.clusterState(), &state) }
            }
        }
    }

    private func end() {
        state.withLock { state in
            state.isOver = true
            if let wait = state.wait { gateway.node.waits.end(wait) }
        }
    }

    private func take(_ signal: WaitService.Signal) {
        state.withLock { state in
            guard !state.isOver, let wait = state.wait else { return }
            // If the client has not received the last state yet, send nothing now. The next signal
            // comes after one second at the latest, and then this method sends the newest state.
            if state.isDrained {
                let cluster = gateway.recentClusterState()
                if signal.isLast || cluster.tag != state.tag { send(cluster, &state) }
            }
            if signal.isLast { gateway.node.waits.postpone(wait, by: ClusterStream.interval) }
        }
    }

    private func send(_ cluster: ClusterState, _ state: inout State) {
        state.tag = cluster.tag
        state.isDrained = false
        var message: [UInt8] = []
        message.append(event: "cluster", data: cluster.json)
        stream.write(message, flush: false)
    }
}

import Basics
import ClientProtocol
import NodeCore
import Replica
import Zab
import ZnodeTree

/// The sockets of ZooKeeper's clients at one process.
final class SimulatedPort: ReplicaThreadService {
    private unowned let node: SimulatedNode
    private var environment: NodeSimulation { node.environment }
    private let port: ClientService
    /// The connections of `port`, by their numbers.
    private var links: [Int: SimulatedZooKeeperClient.Link] = [:]

    init(of node: SimulatedNode, _ replica: Replica) {
        self.node = node
        port = ClientService(replica, options: .init(), random: SeededGenerator(seed: 0))
    }

    /// Lets the process read what has arrived on a connection.
    func read(_ link: SimulatedZooKeeperClient.Link) {
        node.deliver(link.life, isFromClient: true) { [self] _, now in
            if link.connection == nil {
                link.connection = port.accept(from: HostPort(host: "::1", port: 1), now: now)
            }
            guard let connection = link.connection, !connection.isClosed else { return }
            links[connection.number] = link
            exchange(&link.arrived, with: []).withUnsafeBytes {
                port.receive($0, on: connection, now: now)
            }
            if link.isGivenUp, environment.random.oneIn(2) { port.inputEnded(on: connection) }
            if environment.random.oneIn(20) { port.tick(now: now) }
        }
    }

    /// Lets the port look at the time, and checks that it keeps no session too long without a leader.
    func tickPeriodically() {
        node.process?.threads.schedule(after: port.contactPeriod, tickPeriodically)
        port.checkLeaderContact(now: environment.now)
        for link in links.values where link.connection?.isClosed == false && link.epoch != nil {
            link.waitsSince = port.mode == .unavailable ? link.waitsSince ?? environment.now : nil
            guard let since = link.waitsSince, 2 * (environment.now - since) > link.client.timeoutMs
            else { continue }
            environment.fail(
                "\(node.id) keeps a connection without a leader for over half its timeout")
        }
    }

    func checkInvariants() throws(InvariantViolation) { try port.checkInvariants() }

    func submitRequests() {
        if case .serving(let epoch) = port.mode, node.id != environment.stranger {
            for link in links.values { link.waitsSince = nil }
            environment.epochStarts[epoch] = environment.epochStarts[epoch] ?? environment.now
        }
        while port.hasWork { port.serveNext(now: environment.now) }
    }

    func flush() {
        port.flush(now: environment.now) { connection, bytes in
            guard let link = links[connection.number], !node.isDying else { return 0 }
            if connection.isClosed { links[connection.number] = nil }
            link.client.deliver(bytes, isClosed: connection.isClosed, on: link)
            return 0
        }
    }

    func applied(_ result: TxnResult) { port.applied(result, now: environment.now) }
    func stateReplaced() { port.closeSessions() }
    func statusChanged() { port.updateMode(now: environment.now) }
    func stop() { statusChanged() }
}

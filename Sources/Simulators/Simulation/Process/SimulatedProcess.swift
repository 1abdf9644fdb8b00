import ClientProtocol
import History
import Logging
import NodeCore
import Replica
import Storage

/// The real node, and what it is given instead of threads and sockets.
final class SimulatedProcess {
    let core: Core
    let threads: SimulatedThreads
    let log: SimulatedLog
    /// Nil if the node has the real history.
    let history: SimulatedHistory?
    /// Nil if no client of the simulation uses ZooKeeper's protocol.
    private(set) var port: SimulatedPort?
    private let interceptor: EffectInterceptor

    init(
        _ opened: consuming OpenedNode, _ settings: NodeSettings, of node: SimulatedNode,
        threads: SimulatedThreads, logger: Logger
    ) {
        guard let openedLog = opened.log.take() else {
            preconditionFailure("the log has no other owner")
        }
        self.threads = threads
        log = SimulatedLog(openedLog, of: node, threads)
        let stub = SimulatedHistory(in: node.environment)
        let used: any HistoryThread = opened.history ?? stub
        history = used === stub ? stub : nil
        interceptor = EffectInterceptor(of: node)
        core = Core(
            opened: opened, settings: settings,
            environment: Core.Environment(
                threads: threads, links: node.links, host: threads, logger: logger),
            log: log, history: used,
            random: SeededGenerator(seed: node.environment.random.next()),
            interceptor: interceptor)
        core.recoveryCoordinator.onRestart { [threads] in threads.restart() }
        guard node.environment.hasPortClients, let replica = core.replica else { return }
        port = SimulatedPort(of: node, replica)
        core.service = port
    }

    deinit {
        threads.discardWork()
        log.discardJobs()
    }
}

import ClientProtocol
import Logging
import NodeCore
import Replica
import Storage

/// The real node, and what it is given instead of threads and sockets.
final class SimulatedProcess {
    let core: Core
    let threads: SimulatedThreads
    let log: SimulatedLog
    let history: SimulatedHistory
    /// Nil if no client of the simulation uses ZooKeeper's protocol.
    private(set) var port: SimulatedPort?
    private let interceptor: EffectInterceptor

    init(
        _ opened: consuming OpenedNode, _ settings: NodeSettings, of node: SimulatedNode,
        logger: Logger
    ) {
        guard let openedLog = opened.log.take() else {
            preconditionFailure("the log has no other owner")
        }
        threads = SimulatedThreads(of: node)
        log = SimulatedLog(openedLog, of: node, threads)
        history = SimulatedHistory(in: node.environment)
        interceptor = EffectInterceptor(of: node)
        core = Core(
            opened: opened, settings: settings,
            environment: Core.Environment(
                threads: threads, links: node.links, host: threads, logger: logger),
            log: log, history: history,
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

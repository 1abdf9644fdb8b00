import CProcess
import Logging
import Node
import Pipeline
import SetUp
import Settings

/// Performs the actions of `MemberLifecycle`, and tells it their results.
final class MemberRunner {
    /// Runs beside a member. See `Serve.run`.
    typealias SideTask = @Sendable (Node, Logger) async -> Void

    /// How long systemd waits for a node that waits itself. Until then, an error fails the start.
    private let startTimeout: Duration = .seconds(2)

    /// Any thread may add an event.
    let events: AsyncStream<MemberLifecycle.Event>.Continuation
    private let stream: AsyncStream<MemberLifecycle.Event>
    private let file: String?
    private let settings: [String]
    private let declaration: DeclaredSettings?
    private let logger: Logger
    private var configuration: Configuration
    /// Nil after it has finished once.
    private var sideTask: SideTask?
    /// The result of `sideTask` tells whether it has finished.
    private var running: (member: Member, sideTask: Task<Bool, Never>)?
    /// The work of a state that has no member.
    private var waiting: Task<Void, Never>?

    init(
        _ configuration: Configuration, file: String?, settings: [String],
        declaration: DeclaredSettings?,
        sideTask: SideTask?, logger: Logger
    ) {
        (stream, events) = AsyncStream.makeStream()
        self.configuration = configuration
        self.file = file
        self.settings = settings
        self.declaration = declaration
        self.sideTask = sideTask
        self.logger = logger
    }

    /// Returns after the event `stop`. With a `lack` of data, the node only stands by.
    func run(lack: String?) async throws {
        if let lack {
            events.yield(.foundNoData(reason: lack))
        } else {
            wait(for: .resolved) { [configuration, logger] in
                try await configuration.waitForOwnNames(logger)
            }
        }
        // Events wait for a running action, so this one does not interrupt the reading of the data.
        let timeout = Task { [events, startTimeout] in
            try await Task.sleep(for: startTimeout)
            events.yield(.startIsOverdue)
        }
        defer { timeout.cancel() }
        var life = MemberLifecycle(isDeclared: declaration != nil)
        for await event in stream {
            var next: MemberLifecycle.Event? = event
            while let present = next, let action = life.step(present) {
                next = try await perform(action)
            }
            if life.state == .stopped { return }
        }
    }

    /// - Returns: The action's result, if it is known at once.
    private func perform(_ action: MemberLifecycle.Action) async throws -> MemberLifecycle.Event? {
        switch action {
        case .bootstrap(let isRemoved):
            try bootstrap(isRemoved: isRemoved)
        case .startMember:
            do { try await startMember() } catch let removal as RemovalReason {
                return .memberEnded(removal)
            }
        case .reloadMember:
            logger.info("SIGHUP: reading the configuration, certificates and tokens again")
            rereadConfiguration()
            running?.member.apply(configuration)
            running?.member.reload()
        case .stopMember:
            let removal = await stopMember()
            if removal == nil { logger.info("restarting the node") }
            return .memberEnded(removal)
        case .standBy(let reason):
            logger.error("\(reason)")
            waiting = Task { [configuration, logger] in
                await RemovedMember.announceRemoval(configuration, logger: logger)
            }
        case .notifySystemd:
            notifySystemd()
        case .end:
            waiting?.cancel()
            await waiting?.value
            _ = await stopMember()
            logger.info("stopped")
        }
        return nil
    }

    /// Runs work that a stop can cancel. Its failure ends the process.
    private func wait(
        for event: MemberLifecycle.Event, _ work: sending @escaping () async throws -> Void
    ) {
        waiting = Task { [events] in
            do {
                try await work()
                events.yield(event)
            } catch {
                if !Task.isCancelled { fail(error) }
            }
        }
    }

    private func bootstrap(isRemoved: Bool) throws {
        guard let declaration else { preconditionFailure("only a declared node enrols") }
        let bootstrapper = try Bootstrapper(declaration, isRemoved: isRemoved, logger: logger)
        wait(for: .bootstrapped) { [logger] in
            async let _ = RemovedMember.announceRemoval(
                Preflight(declaration.draft).configuration, logger: logger)
            try await bootstrapper.run()
        }
    }

    private func startMember() async throws {
        assert(running == nil, "one member runs at a time")
        if declaration != nil {
            let bootstrapped = Preflight(Preflight.draft(file: file, arguments: settings))
            bootstrapped.report()
            configuration = bootstrapped.configuration
        }
        let member = try await Member.start(configuration, declaration: declaration, logger: logger)
        { [events] in
            events.yield(.restart)
        }
        notifySystemd()
        let beside = Task { [sideTask, logger, node = member.data.node] in
            await sideTask?(node, logger)
            return !Task.isCancelled
        }
        running = (member, beside)
    }

    /// systemd ignores a repetition.
    private func notifySystemd() {
        if !aviary_notify_ready() {
            logger.warning("cannot tell systemd that the node has started")
        }
    }

    /// - Returns: Why the member must not start again.
    private func stopMember() async -> RemovalReason? {
        guard let (member, beside) = running.take() else { return nil }
        beside.cancel()
        if await beside.value { sideTask = nil }
        await member.stop()
        return member.removalReason
    }

    /// Takes the new values of the keys that can change, and names the other keys that differ.
    private func rereadConfiguration() {
        do {
            var draft = try ContainerVolume.draft(file: file, arguments: settings)
            let new = try draft.finished()
            configuration.output = new.output
            configuration.gateway.origins = new.gateway.origins
            configuration.gateway.access.requestsPerSecond = new.gateway.access.requestsPerSecond
            for key in ["http.cors.origins", "http.rate.max"] {
                configuration.texts[key] = new.texts[key]
            }
            let changed = Set(new.texts.keys).union(configuration.texts.keys).filter {
                !$0.hasPrefix("log.") && new.texts[$0] != configuration.texts[$0]
            }
            if changed.isEmpty { return }
            logger.warning(
                "these changes need a restart: \(changed.sorted().joined(separator: ", "))")
        } catch {
            logger.error("the earlier configuration stays in use: \(error)")
        }
    }
}

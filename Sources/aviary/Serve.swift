import ArgumentParser
import CProcess
import Commands
import Foundation
import Gateway
import Logging
import Node

/// Runs one node: a single node, or one member of an ensemble.
struct Serve: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Run one node.",
        discussion: Configuration.help)

    @Option(help: "The configuration: zoo.cfg's keys and Aviary's own.")
    var config: String?

    /// Whether to stop when standard input ends. `aviary local` sets this, so that its nodes stop
    /// when `aviary local` is killed.
    @Flag(help: .hidden)
    var untilEndOfInput = false

    @Argument(parsing: .allUnrecognized, help: "Any key as a flag, such as --http-port 7182.")
    var settings: [String] = []

    /// What a running member is told to do.
    private enum Order: Equatable {
        /// Read the configuration, the certificates and the tokens again.
        case reload
        case stop
        /// The same process starts the member again, for example when an administrator has ordered
        /// a rebuild, or when a full disk has space again.
        case restart
        /// The ensemble no longer wants this node.
        case dismiss
        /// The `Enrolment` of a declared node has ended.
        case enrolled
    }

    func run() async {
        await Self.run(file: config, settings: settings, untilEndOfInput: untilEndOfInput)
    }

    /// Runs a node until it is told to stop.
    ///
    /// - Parameters:
    ///   - file: The configuration file.
    ///   - settings: The keys that were given as flags.
    ///   - untilEndOfInput: Whether to stop when standard input ends.
    ///   - task: Runs beside the node. If the node restarts before `task` has finished, `task` is
    ///     cancelled and begins again.
    static func run(
        file: String?, settings: [String], untilEndOfInput: Bool = false,
        task: (@Sendable (Node, Logger) async -> Void)? = nil
    ) async {
        var task = task
        let (signals, hangups) = (Signals(SIGINT, SIGTERM), Signals(SIGHUP))
        let draft = Preflight.draft(file: file, arguments: settings)
        let declaration: Declaration?
        do { declaration = try Declaration(draft) } catch { fail(error) }
        let preflight = Preflight(draft)
        let lack = declaration == nil ? preflight.configuration.lackOfData : nil
        if lack == nil, declaration == nil { preflight.report() }
        var configuration = declaration?.configuration ?? preflight.configuration
        OutputLogHandler.configure(configuration.output)
        LoggingSystem.bootstrap { _ in OutputLogHandler() }
        let logger = Logger(label: "aviary")
        Allocator.returnUnusedMemory(logger)
        if preflight.isEmpty {
            logger.info("\(URL(fileURLWithPath: configuration.dataDirectory).path) has no data yet")
        }
        let (stream, told) = AsyncStream.makeStream(of: Order.self)
        var orders = stream.makeAsyncIterator()
        let names = Task { [configuration] in try await configuration.waitForOwnNames(logger) }
        let watching = Task {
            await signals.wait()
            names.cancel()
            told.yield(.stop)
        }
        let reloading = Task { while await hangups.wait() { told.yield(.reload) } }
        defer {
            watching.cancel()
            reloading.cancel()
        }
        if untilEndOfInput {
            Thread.detachNewThread {
                while !FileHandle.standardInput.availableData.isEmpty {}
                told.yield(.stop)
            }
        }
        if let lack { return await standBy(because: lack, configuration, &orders, logger) }
        guard case .success = await names.result else { return logger.info("stopped") }
        var isDismissed = false
        do {
            while true {
                if let declaration {
                    let enrolment = try Enrolment(
                        declaration, isDismissed: isDismissed, logger: logger)
                    guard try await enrol(enrolment, declaration, told, &orders, logger) else {
                        break
                    }
                    let enrolled = Preflight(Preflight.draft(file: file, arguments: settings))
                    enrolled.report()
                    configuration = enrolled.configuration
                }
                let member: Member
                do {
                    member = try await Member.start(
                        configuration, logger: logger, onRestart: { told.yield(.restart) },
                        onDismissal: { told.yield(.dismiss) })
                } catch is Dismissal where declaration != nil {
                    isDismissed = true
                    continue
                }
                if !aviary_notify_ready() {
                    logger.warning("cannot tell systemd that the node has started")
                }
                let beside = Task { [task, node = member.node] in
                    await task?(node, logger)
                    return !Task.isCancelled
                }
                var order = await orders.next()
                while order == .reload {
                    logger.info("SIGHUP: reading the configuration, certificates and tokens again")
                    reread(&configuration, file: file, settings: settings, logger: logger)
                    member.apply(configuration)
                    member.reload()
                    order = await orders.next()
                }
                beside.cancel()
                if await beside.value { task = nil }
                await member.stop()
                if order != .stop, declaration != nil {
                    isDismissed = member.managed?.dismissal() != nil
                    continue
                }
                if order != .stop, let dismissal = member.managed?.dismissal() { throw dismissal }
                if order != .restart { break }
                logger.info("restarting the node")
            }
            logger.info("stopped")
        } catch let dismissal as Dismissal {
            await standBy(because: dismissal.description, configuration, &orders, logger)
        } catch {
            fail(error)
        }
    }

    /// Runs an enrolment, and drops the orders that were meant for the earlier member.
    ///
    /// - Returns: False if the node must stop.
    private static func enrol(
        _ enrolment: Enrolment, _ declaration: Declaration, _ told: AsyncStream<Order>.Continuation,
        _ orders: inout AsyncStream<Order>.Iterator, _ logger: Logger
    ) async throws -> Bool {
        let enrolling = Task {
            defer { told.yield(.enrolled) }
            async let _ = RemovedMember.tellOthers(
                Preflight(declaration.draft).configuration, logger: logger)
            try await enrolment.run()
        }
        while let order = await orders.next(), order != .enrolled {
            if order == .stop { enrolling.cancel() }
        }
        if enrolling.isCancelled { return false }
        try await enrolling.value
        return true
    }

    /// Waits for an operator, and serves no clients. After an exit, a service would only start again.
    private static func standBy(
        because reason: String, _ configuration: Configuration,
        _ orders: inout AsyncStream<Order>.Iterator, _ logger: Logger
    ) async {
        logger.error("\(reason)")
        if !aviary_notify_ready() { logger.warning("cannot tell systemd that the node waits") }
        let telling = Task { await RemovedMember.tellOthers(configuration, logger: logger) }
        while let order = await orders.next(), order != .stop {}
        telling.cancel()
        await telling.value
        logger.info("stopped")
    }

    /// Takes the new values of the keys that can change, and names the other keys that differ.
    private static func reread(
        _ configuration: inout Configuration, file: String?, settings: [String], logger: Logger
    ) {
        do {
            var draft = try Volume.draft(file: file, arguments: settings)
            let new = try draft.finished()
            configuration.output = new.output
            configuration.gateway.origins = new.gateway.origins
            configuration.gateway.access.requestsPerSecond = new.gateway.access.requestsPerSecond
            let changed = Set(new.texts.keys).union(configuration.texts.keys).filter {
                !$0.hasPrefix("log.") && !["http.cors.origins", "http.rate.max"].contains($0)
                    && new.texts[$0] != configuration.texts[$0]
            }
            if changed.isEmpty { return }
            logger.warning(
                "these changes need a restart: \(changed.sorted().joined(separator: ", "))")
        } catch {
            logger.error("the earlier configuration stays in use: \(error)")
        }
    }
}

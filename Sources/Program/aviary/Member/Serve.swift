import ArgumentParser
import Commands
import Foundation
import Logging
import Node
import SetUp
import Settings
import Storage

/// Runs one node: a single node, or one member of an ensemble.
struct Serve: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Run one node.",
        discussion: """
            A setting can be a line of the configuration file, a flag or an environment variable. \
            `aviary config reference` explains all settings.

              aviary serve --config /etc/aviary/aviary.cfg
              aviary serve --data-dir ./data --http-port 7182

            SETTINGS:
            \(Configuration.help)
            """)

    @Option(help: "The configuration: zoo.cfg's keys and Aviary's own.")
    var config: String?

    /// Whether to stop when standard input ends. `aviary local` sets this, so that its nodes stop
    /// when `aviary local` is killed.
    @Flag(help: .hidden)
    var untilEndOfInput = false

    @Argument(parsing: .allUnrecognized, help: "Any key as a flag, such as --http-port 7182.")
    var settings: [String] = []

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
        let (signals, hangups) = (Signals(SIGINT, SIGTERM), Signals(SIGHUP))
        let draft = Preflight.draft(file: file, arguments: settings)
        finishRewriting(of: draft.configuration)
        let declaration: DeclaredSettings?
        do { declaration = try DeclaredSettings(draft) } catch { fail(error) }
        let preflight = Preflight(draft, file: file)
        let lack =
            declaration == nil ? preflight.configuration.reasonToStandBy ?? preflight.traces : nil
        if lack == nil, declaration == nil { preflight.report() }
        let configuration = declaration?.configuration ?? preflight.configuration
        OutputLogHandler.configure(configuration.output)
        LoggingSystem.bootstrap { _ in OutputLogHandler() }
        let logger = Logger(label: "aviary")
        Allocator.returnUnusedMemory(logger)
        if preflight.isEmpty {
            logger.info("\(URL(fileURLWithPath: configuration.dataDirectory).path) has no data yet")
        }
        let runner = MemberRunner(
            configuration, file: file, settings: settings, declaration: declaration,
            sideTask: task, logger: logger)
        let events = runner.events
        let watching = Task {
            await signals.wait()
            events.yield(.stop)
        }
        let reloading = Task { while await hangups.wait() { events.yield(.reload) } }
        defer {
            watching.cancel()
            reloading.cancel()
        }
        if untilEndOfInput {
            Thread.detachNewThread {
                while !FileHandle.standardInput.availableData.isEmpty {}
                events.yield(.stop)
            }
        }
        do { try await runner.run(lack: lack) } catch { fail(error) }
    }

    /// This comes before the checks, because a crash may have left the data between two folders.
    private static func finishRewriting(of configuration: Configuration) {
        let new = NewFolders(beside: configuration.folders, now: Node.wallClock, on: PosixDisk())
        // `Preflight` explains a folder that cannot be read.
        guard (try? new.exist()) == true else { return }
        do { try new.recover() } catch { fail(error) }
    }
}

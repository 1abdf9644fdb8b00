import ArgumentParser
import Foundation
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

    /// Why a member stops.
    private enum Ending {
        case stop
        /// The same process starts the member again, for example when an administrator has ordered
        /// a rebuild, or when a full disk has space again.
        case restart
    }

    func run() async throws {
        let signals = TerminationSignals()
        let configuration = load()
        LoggingSystem.bootstrap { _ in ReadableLogHandler() }
        let logger = Logger(label: "aviary")
        Allocator.returnUnusedMemory(logger)
        let (stream, told) = AsyncStream.makeStream(of: Ending.self)
        var endings = stream.makeAsyncIterator()
        let watching = Task {
            await signals.wait()
            told.yield(.stop)
        }
        defer { watching.cancel() }
        if untilEndOfInput {
            Thread.detachNewThread {
                while !FileHandle.standardInput.availableData.isEmpty {}
                told.yield(.stop)
            }
        }
        do {
            while true {
                let member = try await Member.start(
                    configuration, logger: logger, onRestart: { told.yield(.restart) })
                let ending = await endings.next()
                await member.stop()
                if ending != .restart { break }
                logger.info("restarting the node")
            }
            logger.info("stopped")
        } catch {
            fail(error)
        }
    }

    private func load() -> Configuration {
        do throws(ConfigurationError) {
            let (configuration, warnings) = try Configuration.load(
                file: config, environment: ProcessInfo.processInfo.environment,
                arguments: settings)
            for warning in warnings {
                writeLine("aviary: warning: \(warning)", to: STDERR_FILENO)
            }
            return configuration
        } catch {
            fail(error)
        }
    }
}

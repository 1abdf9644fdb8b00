import Commands
import Foundation
import JSON
import Logging
import Node
import SetUp
import Settings
import Synchronization
import Text

/// Writes one line to standard output for each event: text for a terminal, and otherwise JSON.
struct OutputLogHandler: LogHandler {
    /// All loggers of the process share these two settings, so that SIGHUP can change them.
    private static let isJSON = Atomic(false)
    private static let level = Atomic(0)
    private static let levels = Logger.Level.allCases

    static func configure(_ output: Configuration.Output) {
        let isTerminal = isatty(STDOUT_FILENO) == 1
        isJSON.store(
            output.format == .json || output.format == .auto && !isTerminal, ordering: .relaxed)
        level.store(levels.firstIndex(of: output.level) ?? 0, ordering: .relaxed)
    }

    var metadata = Logger.Metadata()

    var logLevel: Logger.Level {
        get { Self.levels[Self.level.load(ordering: .relaxed)] }
        set { Self.level.store(Self.levels.firstIndex(of: newValue) ?? 0, ordering: .relaxed) }
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        let details = metadata.merging(event.metadata ?? [:]) { _, new in new }
            .sorted { $0.key < $1.key }
        guard Self.isJSON.load(ordering: .relaxed) else {
            let level = "\(event.level)".padding(toLength: 8, withPad: " ", startingAt: 0)
            let time = TimeText.local(Node.wallClock, "%H:%M:%S", withMilliseconds: true)
            let text = details.map { " \($0.key)=\($0.value)" }.joined()
            return writeLine(
                "\(time) \(level) \(event.message)\(text)", to: STDOUT_FILENO, level: event.level)
        }
        let line = JSONWriter.object { json in
            json.member("time", TimeText.universal(Node.wallClock))
            json.member("level", event.level.rawValue)
            json.member("message", "\(event.message)")
            for (key, value) in details {
                json.key(text: key)
                if case .stringConvertible(let number as any BinaryInteger) = value {
                    json.verbatim(Array("\(number)".utf8))
                } else {
                    json.string("\(value)")
                }
            }
        }
        writeLine(
            String(decoding: line.prefix { $0 != 0x0A }, as: UTF8.self), to: STDOUT_FILENO,
            level: event.level)
    }
}

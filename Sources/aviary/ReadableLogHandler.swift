import Foundation
import Logging
import Node

/// Writes one line for each event: time of day, level, text and metadata.
struct ReadableLogHandler: LogHandler {
    var metadata = Logger.Metadata()
    var logLevel = Logger.Level.info

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        let all = metadata.merging(event.metadata ?? [:]) { _, new in new }
        let details = all.sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value)" }.joined()
        let level = "\(event.level)".padding(toLength: 8, withPad: " ", startingAt: 0)
        let line = "\(Self.timeOfDay()) \(level) \(event.message)\(details)"
        writeLine(line, to: STDOUT_FILENO)
    }

    private static func timeOfDay() -> String {
        let now = Int(Node.wallClock)
        var seconds = now / 1_000
        var parts = tm()
        localtime_r(&seconds, &parts)
        return String(
            format: "%02d:%02d:%02d.%03ld", parts.tm_hour, parts.tm_min, parts.tm_sec,
            now % 1_000)
    }
}

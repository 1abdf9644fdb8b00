import Foundation
import Logging

/// systemd's journal reads a line's priority from a prefix such as `<4>`, and removes the prefix.
///
/// - Source: sd-daemon(3); `$JOURNAL_STREAM` in systemd.exec(5).
enum Journal {
    /// A child inherits the variable even if its output goes elsewhere, so the streams are compared.
    private static let descriptors: [Int32] = [STDOUT_FILENO, STDERR_FILENO].filter { descriptor in
        var status = stat()
        return fstat(descriptor, &status) == 0
            && ProcessInfo.processInfo.environment["JOURNAL_STREAM"]
                == "\(status.st_dev):\(status.st_ino)"
    }

    /// The text with a priority before each line if `descriptor` leads to the journal, and otherwise unchanged.
    static func marked(_ text: String, as level: Logger.Level, for descriptor: Int32) -> String {
        guard descriptors.contains(descriptor) else { return text }
        let prefix: String = "<\(priority(of: level))>"
        return prefix + text.replacing("\n", with: "\n" + prefix)
    }

    private static func priority(of level: Logger.Level) -> Int32 {
        switch level {
        case .trace, .debug: LOG_DEBUG
        case .info: LOG_INFO
        case .notice: LOG_NOTICE
        case .warning: LOG_WARNING
        case .error: LOG_ERR
        case .critical: LOG_CRIT
        }
    }
}

import Glibc
package import Logging
import Text

/// Writes one line to standard output or standard error.
///
/// If the system does not accept the line soon, the line is lost. So the node continues if its
/// output goes to a full disk, or if no process reads its output. `FileHandle.write` would end the
/// process in these cases.
///
/// `level` is for systemd's journal. Without it, a line on standard error counts as an error, unless it
/// calls itself a warning.
package func writeLine(_ line: String, to descriptor: Int32, level: Logger.Level? = nil) {
    var ready = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
    guard poll(&ready, 1, maxWait) > 0 else { return }
    let complaint: Logger.Level = line.hasPrefix("aviary: warning: ") ? .warning : .error
    let level: Logger.Level = level ?? (descriptor == STDERR_FILENO ? complaint : .info)
    let bytes = Array((Journal.marked(line.printable, as: level, for: descriptor) + "\n").utf8)
    write(descriptor, bytes, bytes.count)
}

/// How many milliseconds a line may wait. If the reader of a pipe hangs, the writing thread loses
/// this time for every line.
private let maxWait: Int32 = 10

/// Writes one line to standard error, and ends the process immediately.
package func exitProcess(_ reason: String) -> Never {
    writeLine("aviary: \(reason)", to: STDERR_FILENO)
    _exit(1)
}

/// For a command that succeeds, but probably not as its user has meant it.
package func warn(_ text: String) { writeLine("aviary: warning: \(text)", to: STDERR_FILENO) }

/// Prints one line to standard error and ends the program.
package func fail(_ reason: any Error, status: Int32 = 1) -> Never {
    writeLine("aviary: \(reason)", to: STDERR_FILENO)
    exit(status)
}

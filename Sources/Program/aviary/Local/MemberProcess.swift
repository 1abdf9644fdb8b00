import Commands
import Dispatch
import Foundation
import Synchronization

/// How a process ended.
enum MemberExit: Equatable, Sendable, CustomStringConvertible {
    case exited(Int32)
    case killed(signal: Int32)

    var isClean: Bool { self == .exited(0) }

    var description: String {
        switch self {
        case .exited(let status): "ended with status \(status)"
        case .killed(let signal): "was ended by signal \(signal)"
        }
    }
}

/// One member as a child process.
///
/// Each child has its own process group. So Ctrl-C in a terminal reaches
/// only this program, which then stops the members. Do not use swift-subprocess instead: it stops
/// reading when a child has ended, and so loses the last lines of the child.
struct MemberProcess {
    let executable: String
    let arguments: [String]
    /// The time from SIGTERM to SIGKILL.
    let timeout: Duration
    /// Gets the process id.
    var onStart: @Sendable (Int32) -> Void = { _ in }

    /// Runs the process until it ends. Cancelling the task asks the process to stop.
    ///
    /// - Parameter onLine: Gets each line that the process writes to standard output or standard
    ///   error. Called on a separate thread.
    /// - Returns: How the process ended. `onLine` has then received every line.
    /// - Throws: An error if the process cannot be started.
    func run(
        onLine: @escaping @Sendable (String) -> Void
    ) async throws(LocalEnsembleError) -> MemberExit {
        let child: Child
        do { child = try start() } catch {
            let reason = String(cString: strerror(error.code.rawValue))
            throw .init("\(executable) cannot be started: \(reason)")
        }
        onStart(child.pid)
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                // Reading blocks until the member has ended.
                Thread.detachNewThread {
                    child.readLines(onLine)
                    continuation.resume(returning: child.wait())
                }
            }
        } onCancel: {
            child.send(SIGTERM)
            DispatchQueue.global().asyncAfter(deadline: .now() + timeout / .seconds(1)) {
                child.send(SIGKILL)
            }
        }
    }

    private func start() throws(POSIXError) -> Child {
        // If this signal is ignored, the exit status of a child is lost.
        signal(SIGCHLD, SIG_DFL)
        let input = try Self.input.get()
        let pipe = try makePipe()
        defer { close(pipe.writing) }
        let output = FileHandle(fileDescriptor: pipe.reading, closeOnDealloc: true)
        let words = ([executable] + arguments).map { Array($0.utf8) }
        let spawn = SpawnOptions(
            arguments: words, hasOwnGroup: true, input: input.reading, output: pipe.writing)
        return Child(pid: try spawn.start(words[0]).get(), output: output)
    }

    /// The standard input of all members. Only this program has the other end of the pipe, and it
    /// writes nothing to the pipe. When this program ends, even if it is killed, the input ends
    /// too, and then the members stop.
    private static let input: Result<(reading: Int32, writing: Int32), POSIXError> = Result(
        catching: makePipe)
}

private final class Child: Sendable {
    let pid: pid_t
    private let output: FileHandle
    /// After the end, another process can get the same id.
    private let hasEnded: Mutex<Bool> = Mutex(false)

    init(pid: pid_t, output: FileHandle) {
        self.pid = pid
        self.output = output
    }

    func send(_ signal: Int32) {
        hasEnded.withLock { if !$0 { kill(pid, signal) } }
    }

    func readLines(_ onLine: (String) -> Void) {
        var rest: [UInt8] = []
        while case let data = output.availableData, !data.isEmpty {
            rest += data
            while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                onLine(String(decoding: rest[..<end], as: UTF8.self))
                rest.removeFirst(end + 1)
            }
        }
        if !rest.isEmpty { onLine(String(decoding: rest, as: UTF8.self)) }
        output.closeFile()
    }

    func wait() -> MemberExit {
        var details = siginfo_t()
        while waitid(P_PID, id_t(pid), &details, WEXITED | WNOWAIT) < 0, errno == EINTR {}
        hasEnded.withLock { $0 = true }
        var status: Int32 = 0
        waitpid(pid, &status, 0)
        return status & 0x7F == 0 ? .exited(status >> 8 & 0xFF) : .killed(signal: status & 0x7F)
    }
}

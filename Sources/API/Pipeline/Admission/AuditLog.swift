import Dispatch
import Glibc
import HTTPServer
import JSON
import Logging
import Storage
package import Synchronization
import Text

/// The settings that begin with `audit.`.
package struct AuditOptions: Sendable {
    /// The folder of the files; nil for no audit log.
    package var directory: String?
    /// Whether every write gets a line.
    package var includesWrites = false
    /// A file that has reached this size gets a number, and a new file begins.
    package var fileBytes = 16 << 20
    /// How many older files of each kind are kept.
    package var olderFiles = 3

    package init() {}
}

/// Writes one JSON line for each event that matters for security.
///
/// Each kind of event has its own files. So an anonymous client that causes millions of refusals
/// cannot push the changes of administrators out of the log. Requests never wait for the disk:
/// lines are written on a queue. If lines must be left out, a later line says how many.
///
/// - Source: docs/reference/access.md, "Audit records".
package final class AuditLog: Sendable {
    enum Kind: String, CaseIterable {
        case administration, refusals, writes
    }

    private struct Waiting {
        var bytes: [UInt8] = []
        var lines = 0
        var lost = 0
    }

    private struct State {
        var waiting: [Kind: Waiting] = [:]
        var isWriteDue = false
        var hasFailed = false
        /// Anonymous clients must not be able to keep the disk of the transaction log busy.
        var refusals = TokenBucket(perSecond: 200, burst: 2_000)
    }

    private static let maxWaitingBytes = 16 << 20
    /// Lines are collected for this long, and then written together.
    private static let delay = DispatchTimeInterval.milliseconds(50)

    private let options: AuditOptions
    private let disk: any Disk
    /// Milliseconds since 1970.
    let clock: @Sendable () -> Int64
    private let logger: Logger
    private let state = Mutex(State())
    private let queue = DispatchQueue(label: "aviary.audit", qos: .utility)
    /// How many lines were left out.
    package let lostLines = Atomic(0)

    init(
        _ options: AuditOptions, disk: any Disk, clock: @escaping @Sendable () -> Int64,
        logger: Logger
    ) {
        self.clock = clock
        self.options = options
        self.disk = disk
        self.logger = logger
    }

    /// Adds a line. `members` writes everything except the time.
    func add(_ kind: Kind, _ members: (inout JSONWriter) -> Void) {
        guard options.directory != nil else { return }
        let isAllowed = kind != .refusals || state.withLock { $0.refusals.take(at: .now) }
        let line = isAllowed ? self.line(members) : nil
        let mustSchedule = state.withLock { state in
            if let line, state.waiting[kind]?.bytes.count ?? 0 < AuditLog.maxWaitingBytes {
                state.waiting[kind, default: Waiting()].bytes += line
                state.waiting[kind]?.lines += 1
            } else {
                state.waiting[kind, default: Waiting()].lost += 1
                lostLines.add(1, ordering: .relaxed)
            }
            return !exchange(&state.isWriteDue, with: true)
        }
        if mustSchedule { queue.asyncAfter(deadline: .now() + AuditLog.delay) { self.write() } }
    }

    /// Returns when all lines are written, or after a moment if the disk hangs.
    package func flush() {
        let written = DispatchSemaphore(value: 0)
        queue.async {
            self.write()
            written.signal()
        }
        _ = written.wait(timeout: .now() + .seconds(1))
    }

    private func write() {
        let all = state.withLock { state in
            state.isWriteDue = false
            return exchange(&state.waiting, with: [:])
        }
        for (kind, var waiting) in all {
            if waiting.lost > 0 {
                waiting.bytes += self.line { $0.member("lostLines", waiting.lost) }
            }
            do throws(StorageError) {
                try append(waiting.bytes, to: kind)
                state.withLock { $0.hasFailed = false }
            } catch {
                lostLines.add(waiting.lines, ordering: .relaxed)
                let isNews = state.withLock { state in
                    state.waiting[kind, default: Waiting()].lost += waiting.lines + waiting.lost
                    return !exchange(&state.hasFailed, with: true)
                }
                if isNews { logger.error("cannot write the audit log: \(error)") }
            }
        }
    }

    private func append(_ bytes: [UInt8], to kind: Kind) throws(StorageError) {
        guard let directory = options.directory else { return }
        let path = "\(directory)/\(kind.rawValue).log"
        if try !disk.exists(path) {
            try disk.makeDirectory(directory)
            _ = try disk.open(path, .create)
            try disk.syncDirectory(directory)
        }
        let file = try disk.open(path, .update)
        let size = try file.size()
        do throws(StorageError) {
            try file.write(bytes, at: size)
        } catch {
            // Remove the incomplete line, so that later lines can be read.
            try file.resize(to: size)
            throw error
        }
        if kind == .administration { try file.sync() }
        if size + bytes.count >= options.fileBytes { try rotate(path) }
    }

    /// Gives the file the number 1, and each older file the next number. The oldest one is
    /// replaced.
    private func rotate(_ path: String) throws(StorageError) {
        for number in (1...options.olderFiles).reversed() {
            let newer = number == 1 ? path : "\(path).\(number - 1)"
            if try disk.exists(newer) { try disk.rename(newer, to: "\(path).\(number)") }
        }
    }

    private func line(_ members: (inout JSONWriter) -> Void) -> [UInt8] {
        var line = JSONWriter.object(reserving: 384) { json in
            json.member("time", TimeText.universal(clock()))
            members(&json)
        }
        line.append(UInt8(ascii: "\n"))
        return line
    }
}

import Dispatch
import HTTPServer
import Storage
import Synchronization

/// Writes the body of a request to a file while it arrives.
final class UploadFile: HTTPBodyReceiver {
    private struct State {
        /// The memory of the pieces that have been received, but not yet written to the file.
        var waitingBytes = 0
        var resume: (@Sendable () -> Void)?
        var file: (any DiskFile)?
        /// How much space must stay free on the disk. Otherwise an upload could fill the disk, and
        /// the node could not write its log any more.
        var minFreeBytes = 0
        var failure: StorageError?
    }

    let path: String
    private let disk: any Disk
    private let state = Mutex(State())
    private let queue = DispatchQueue(label: "aviary.upload", qos: .utility)

    private let counter: Counter

    /// The number of a node's current uploads. At most `maxCount` are allowed, because each upload
    /// needs a file descriptor, and a client can send a large body very slowly.
    final class Counter: Sendable {
        fileprivate let existing = Atomic(0)

        var count: Int { existing.load(ordering: .relaxed) }
    }

    static let maxCount = 32

    /// If `waitingBytes` is above this limit, receiving pauses.
    private static let maxWaitingBytes = 8 << 20
    /// The memory that each piece needs in the queue, besides its bytes.
    private static let jobBytes = 256

    /// Makes a receiver. It creates the file when the first bytes arrive.
    ///
    /// - Parameters:
    ///   - path: The path of the file, which is replaced if it exists.
    ///   - disk: The disk for the file.
    ///   - counter: Counts this upload while it exists.
    init(to path: String, on disk: any Disk, counter: Counter) {
        self.counter = counter
        self.path = path
        self.disk = disk
        counter.existing.add(1, ordering: .relaxed)
    }

    deinit { counter.existing.subtract(1, ordering: .relaxed) }

    func receive(_ piece: [UInt8], resume: @escaping @Sendable () -> Void) -> Bool {
        let hasCapacity = state.withLock { state in
            state.waitingBytes += piece.count + Self.jobBytes
            if state.waitingBytes <= Self.maxWaitingBytes { return true }
            state.resume = resume
            return false
        }
        queue.async { self.write(piece) }
        return hasCapacity
    }

    private func write(_ piece: [UInt8]) {
        do throws(StorageError) {
            if state.withLock({ $0.failure == nil }) {
                let file = try open()
                guard try disk.freeBytes(in: folder) >= state.withLock({ $0.minFreeBytes }) else {
                    throw .disk(DiskError(reason: .noSpace, operation: .write, path: path))
                }
                try file.write(piece, at: file.size())
            }
        } catch {
            state.withLock { $0.failure = error }
            // Remove the file now, because the client may need a long time to send the rest of the
            // body.
            remove()
        }
        let resume = state.withLock { state in
            state.waitingBytes -= piece.count + Self.jobBytes
            return state.waitingBytes <= Self.maxWaitingBytes / 2 ? state.resume.take() : nil
        }
        resume?()
    }

    private func open() throws(StorageError) -> any DiskFile {
        if let file = state.withLock({ $0.file }) { return file }
        try disk.makeDirectory(folder)
        let free = try disk.freeBytes(in: folder)
        let file = try disk.open(path, .replace)
        state.withLock { ($0.file, $0.minFreeBytes) = (file, free / 4) }
        return file
    }

    private var folder: String { String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)]) }

    /// Waits until the file has the whole body and is synced to disk.
    ///
    /// - Throws: The first error of the disk; `.notFound` for an empty body, because no file is
    ///   created for it.
    func finish() async throws(StorageError) {
        try await queue.run { () throws(StorageError) in
            let (file, failure) = self.state.withLock { ($0.file.take(), $0.failure) }
            if let failure { throw failure }
            guard let file else {
                throw .disk(DiskError(reason: .notFound, operation: .open, path: self.path))
            }
            try file.sync()
        }
    }

    func abandon() {
        queue.async { self.remove() }
    }

    private func remove() {
        state.withLock { $0.file = nil }
        do throws(StorageError) {
            try disk.removeIfPresent(path)
        } catch {
            // The file is still on the disk. The node removes it at its next start.
        }
    }
}

import Dispatch
import Synchronization

/// Reads a piece of a file on another thread.
final class ReadAhead: Sendable {
    private let result = Mutex<Result<[UInt8], StorageError>>(.success([]))
    private let done = DispatchGroup()

    init(_ file: any DiskFile, _ count: Int, at offset: Int) {
        // Not a global queue: if all of its threads waited for a piece, none would read one.
        DispatchQueue(label: "aviary.read-ahead").async(group: done) {
            let read = Result { () throws(StorageError) in try file.read(count, at: offset) }
            self.result.withLock { $0 = read }
        }
    }

    /// Waits until the piece is read.
    func piece() throws(StorageError) -> [UInt8] {
        done.wait()
        return try result.withLock { $0 }.get()
    }
}

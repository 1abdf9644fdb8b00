import DataTools
import Logging
import Monitoring
import Node
import SetUp
import Storage
import Synchronization
import Text

/// Knows the folders in which this node keeps writes that the ensemble may lack. Requests read the
/// result, and must not wait for a disk.
final class LostWritesMonitor: Sendable {
    private let dataDirectory: String
    private let logger: Logger
    private let folders: Mutex<[String]> = Mutex([])
    private let announced: Mutex<[String]> = Mutex([])
    private let hasFailed: Atomic<Bool> = Atomic(false)

    init(dataDirectory: String, logger: Logger) {
        self.dataDirectory = absolutePath(dataDirectory)
        self.logger = logger
    }

    var found: [String] { folders.withLock { $0 } }
    var remarks: [MemberSetUp.Remark] {
        announced.withLock { $0 }.filter(found.contains).map {
            .init(.writesSetAside, $0.quotedForShell)
        }
    }

    /// A notice tells the operator to delete its folder. So it waits until the node has looked there for
    /// revocations, which also writes into the folder.
    func announce(_ folders: [String]) { announced.withLock { $0 = folders } }

    func scan() {
        do {
            let found = try LostWrites.folders(in: dataDirectory, on: PosixDisk())
            folders.withLock { $0 = found }
            hasFailed.store(false, ordering: .relaxed)
        } catch {
            if hasFailed.exchange(true, ordering: .relaxed) { return }
            logger.warning("the files that were set aside cannot be listed: \(error)")
        }
    }
}

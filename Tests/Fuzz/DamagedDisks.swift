import Foundation
import History
import Jute
import Logging
import Node
import NodeCore
import Replica
import Simulation
import Storage
import Zab

/// A node's disk, on which others start after it was damaged: they may refuse, or lose something.
struct DamagedDisks {
    let files: [String: Data]

    /// - Throws: When the folder cannot be read.
    init(copyOf folder: String) throws {
        var files: [String: Data] = [:]
        for name in try FileManager.default.subpathsOfDirectory(atPath: folder) {
            var isFolder: ObjCBool = false
            let path = folder + "/" + name
            guard FileManager.default.fileExists(atPath: path, isDirectory: &isFolder),
                !isFolder.boolValue
            else { continue }
            let data = try Data(contentsOf: URL(fileURLWithPath: path))
            // What is preallocated or long says nothing new.
            files[name] = data.prefix(200_000)
        }
        self.files = files
    }

    init(_ files: [String: Data]) {
        self.files = files
    }

    func next(using random: inout SeededGenerator) -> Input {
        guard let (path, data) = files.sorted(by: { $0.key < $1.key }).randomElement(using: &random)
        else { preconditionFailure("the folder is empty") }
        var bytes = Array(data)
        bytes.mutate(using: &random)
        if path.hasPrefix(ChangeHistory.folderName), random.next().isMultiple(of: 2) {
            DamagedDisks.repairChecksums(of: &bytes)
        }
        return .damage(path: path, Data(bytes))
    }

    /// Gives the records of a history file right checksums, so that their content is parsed. Such
    /// records can also come from another member.
    private static func repairChecksums(of bytes: inout [UInt8]) {
        var offset = HistorySegment.headerSize
        while offset + 8 <= bytes.count {
            let end = offset + 8 + Int(bytes[offset...].loadBigEndian(UInt32.self, at: 0))
            guard end <= bytes.count else { return }
            var checksum: [UInt8] = []
            checksum.append(bigEndian: CRC32C.checksum(of: bytes[offset + 8..<end]))
            bytes.replaceSubrange(offset + 4..<offset + 8, with: checksum)
            offset = end
        }
    }

    func take(_ input: Input) {
        guard case .damage(let damaged, let content) = input else { return }
        let disk = MemoryDisk()
        do {
            for (name, data) in files {
                let path = "data/" + name
                let folder = URL(fileURLWithPath: path).deletingLastPathComponent()
                try disk.makeDirectory(folder.relativePath)
                try disk.open(path, .replace).write(
                    Array(name == damaged ? content : data), at: 0)
            }
            try start(on: disk)
        } catch {
            // It says what is wrong, and does not start.
        }
    }

    private func start(on disk: MemoryDisk) throws {
        var directory = DataDirectory.Configuration(dataDirectory: "data")
        directory.preallocationBytes = 0
        let logger = Logger(label: "") { _ in SwiftLogNoOpLogHandler() }
        let settings = NodeSettings(
            id: 1, ensemble: EnsembleMembers(quorum: .majority(voters: [1])), directory: directory)
        let opened = try OpenedNode.open(settings, on: disk, now: 0, logger: logger) {
            start, committed, identity throws(StorageError) in
            ChangeHistory(
                try HistoryFiles(
                    in: "data/" + ChangeHistory.folderName, of: identity, through: committed,
                    on: disk),
                from: start, retention: RetentionPolicy(), windowBytes: 1_000, queues: .real(),
                logger: logger)
        }
        guard let history = opened.history else { return }
        history.sync(through: history.last)
        // Reads what is on the disk, to its end.
        let done = DispatchSemaphore(value: 0)
        history.readOlderTransactions(after: history.floor) { _ in done.signal() }
        done.wait()
        history.close()
    }
}

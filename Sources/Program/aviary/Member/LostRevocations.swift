import APITypes
import Access
import DataTools
import Edits
import Foundation
import Jute
import Logging
import Node
import NodeCore
import Pipeline
import Replica
import Storage
import Synchronization
import Zab
import ZnodeTree

/// Repeats in the ensemble the revocations that are among this node's lost writes, once for each folder.
///
/// - Source: docs/internals/trust.md, "Revocations among lost writes".
final class LostRevocations: Sendable {
    /// This file in a folder says that its revocations were repeated.
    private static let doneName: String = "revocations-repeated"

    private let node: Node
    private let logger: Logger
    private let disk: PosixDisk = PosixDisk()
    /// The folders that this process has finished, or cannot read.
    private let settled: Mutex<Set<String>> = Mutex([])

    init(node: Node, logger: Logger) {
        self.node = node
        self.logger = logger
    }

    /// - Returns: False if the node cannot try yet, because it has no leader.
    func repeatAll(in folders: [String]) async -> Bool {
        for folder in folders where !settled.withLock({ $0.contains(folder) }) {
            guard node.status.isSynchronized, let lineage = node.served.lineage else {
                return false
            }
            do {
                if try !disk.exists(folder + "/" + Self.doneName) {
                    if let lost = try read(folder, for: lineage) {
                        guard try await store(lost, from: folder) else { continue }
                    }
                    try disk.write([], as: Self.doneName, in: folder)
                }
            } catch {
                logger.error(
                    "revocations in \(folder) may not be repeated, so read `aviary access list`: \(error)"
                )
            }
            settled.withLock { _ = $0.insert(folder) }
        }
        return true
    }

    /// Nil if the folder has no access list of this ensemble's family.
    private func read(_ folder: String, for lineage: Lineage) throws -> LostAccess? {
        guard node.served.read({ $0.hasAccessList }) else { return nil }
        let scratch = folder + "/links"
        if try disk.exists(scratch) { try FileManager.default.removeItem(atPath: scratch) }
        // A folder that the operator has just deleted must not come back.
        try FileManager.default.createDirectory(atPath: scratch, withIntermediateDirectories: false)
        let result = Result {
            try LostWrites.open(folder, linkedIn: scratch)
                .values(of: [SystemPath.access, SystemPath.lineage]).values
        }
        try FileManager.default.removeItem(atPath: scratch)
        let values = try result.get()
        guard let lists = values[SystemPath.access], let oldest = lists.first,
            let own = values[SystemPath.lineage]?.last.flatMap({ Lineage($0.data) }),
            own.family.contains(where: lineage.family.contains)
        else { return nil }
        // An ensemble that another restore has made need not have had all that is older than its files.
        let hasGap = lineage.family.contains(own.name) && !lineage.mayContain(oldest.zxid)
        return LostAccess(
            lists.map { AccessList(data: $0.data) },
            gapEnd: hasGap ? (oldest.zxid, oldest.time) : nil)
    }

    /// - Returns: False if the ensemble has not taken the write.
    private func store(_ lost: LostAccess, from folder: String) async throws(Problem) -> Bool {
        let tree = node.served.view()
        guard let present = AccessList(in: tree) else { return true }
        let narrowed = lost.repeatingRevocations(in: present, now: node.wallClock)
        if narrowed == present { return true }
        guard case .committed = await node.submitAsSystem(try narrowed.write(over: tree).write)
        else { return false }
        logger.notice("the revocations among the lost writes in \(folder) are in force again")
        return true
    }
}

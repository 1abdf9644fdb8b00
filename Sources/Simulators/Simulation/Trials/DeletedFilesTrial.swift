import Jute
import NodeCore
import Storage
import Zab

/// Deletes files under one running node or under all, also on full disks and before a loss of power.
/// No node may give up what it has left, and each must come back by itself.
///
/// - Source: docs/internals/recovery.md, "Files that are deleted under a running node".
final class DeletedFilesTrial {
    private enum Deletion: CaseIterable {
        case logs, oneLog, snapshots, newestSnapshot, everything, lock
    }

    private let environment: NodeSimulation
    private let victims: [SimulatedNode]
    private let deletion: Deletion
    private let probe: WriteProbe
    private var isFull: Bool = false
    /// For the first victim, until its next start has ended.
    private var checker: DiskCopyChecker?

    /// - Precondition: All nodes follow one leader.
    init(in environment: NodeSimulation) {
        self.environment = environment
        let nodes = environment.nodes.shuffled(using: &environment.random)
        victims = environment.random.oneIn(2) ? nodes : [nodes[0]]
        deletion = Deletion.allCases.randomElement(using: &environment.random) ?? .logs
        probe = WriteProbe(in: environment)
    }

    func run() throws(PropertyViolation) {
        defer { checker?.stop() }
        environment.quietUntil = .max
        try write(for: environment.randomDelay(3_000))
        isFull = !environment.random.oneIn(3)
        try write(for: environment.randomDelay(3_000))
        // A node that does not run, or is already restarting, has no copy in its memory.
        guard
            victims.allSatisfy({
                $0.isWhole && $0.core?.participation != .restarting && $0.isRunning
            })
        else { return try endFaults() }
        for node in victims { try delete(under: node) }
        if isFull { environment.count(.filesDeletedOnFullDisk) }
        checker = DiskCopyChecker(of: victims[0])
        let isExpendable = deletion == .lock || environment.ensemble.voters.count >= 3
        if isExpendable, environment.random.oneIn(2) {
            victims[0].disk.changesUntilPowerLoss = .random(in: 1...120, using: &environment.random)
        }
        // Often, the deletion itself has made room.
        if environment.random.oneIn(2) { try write(for: 4_000) }
        try endFaults()
        for node in environment.nodes { environment.stop(node, powerLoss: true) }
        try environment.checkProgress(of: Set(environment.ids))
    }

    private func endFaults() throws(PropertyViolation) {
        isFull = false
        for node in victims { node.disk.freeBytes = nil }
        try write(for: 3_000)
        // A loss of power that is still due must not meet the only start.
        victims[0].disk.changesUntilPowerLoss = nil
        let limit = environment.now + environment.healingLimit
        while !environment.areSynchronized(environment.nodes) {
            guard environment.now < limit else {
                throw PropertyViolation("the nodes do not come back after \(deletion) were deleted")
            }
            try write(for: 100)
        }
        // A node that has missed the deletion notices it in this time.
        try write(for: 1_500)
    }

    private func delete(under node: SimulatedNode) throws(PropertyViolation) {
        do throws(StorageError) {
            for folder in environment.faults.folders.map({ $0 + "/" + FileNames.version }) {
                let names = chosen(from: try node.disk.names(in: folder))
                environment.addTrace("\(node.id) loses \(names)")
                for name in names { try node.disk.remove(folder + "/" + name) }
                try node.disk.syncDirectory(folder)
            }
        } catch {
            throw PropertyViolation("the files of \(node.id) cannot be deleted: \(error)")
        }
    }

    private func chosen(from names: [String]) -> [String] {
        let logs = names.filter { FileNames.log(named: $0) != nil }
        let snapshots = names.compactMap(SnapshotName.init(fileName:))
        return switch deletion {
        case .logs: logs
        case .oneLog: Array(logs.shuffled(using: &environment.random).prefix(1))
        case .snapshots: snapshots.map(\.fileName)
        case .newestSnapshot: snapshots.sorted { $0.zxid < $1.zxid }.suffix(1).map(\.fileName)
        case .everything: names.filter { $0 != FileNames.setAside }
        case .lock: [FileNames.lock]
        }
    }

    private func write(for duration: Int64) throws(PropertyViolation) {
        let end = environment.now + duration
        while environment.now < end {
            for node in victims where isFull {
                node.disk.limitSpace("")
                node.disk.freeBytes = 0
            }
            let life = victims[0].life
            try probe.write(through: environment.nodes)
            if checker != nil, !victims[0].hasPower { restorePower() }
            try checker?.check()
            if victims[0].life != life, victims[0].isRunning { checker?.stop() }
        }
    }

    private func restorePower() {
        environment.count(.powerLostAfterDeletion)
        // The history belongs to an identity that may be gone.
        victims[0].realHistory?.didReplaceDisk()
        victims[0].start()
    }
}

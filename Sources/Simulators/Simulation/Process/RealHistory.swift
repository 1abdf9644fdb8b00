import History
import Jute
import Logging
import NodeCore
import Storage
import ZnodeTree

/// Gives a node the real history, and checks that its core uses it rightly. `HistoryTrial` checks the
/// history itself.
final class RealHistory {
    private unowned let node: SimulatedNode
    private var history: ChangeHistory?
    /// The floor when the last process ended; nil if the next one may have another.
    private var promisedFloor: Zxid?
    private var hasReceivedState: Bool = false
    /// What a failed write has cost may show after any later loss of power.
    private var hasFailed: Bool = false

    init(of node: SimulatedNode) { self.node = node }

    func opener(_ threads: SimulatedThreads, logger: Logger) -> OpenedNode.HistoryKeeping {
        { [self] start, committed, identity throws(StorageError) in
            let (queue, reader) = threads.makeHistoryQueues()
            let opened = ChangeHistory(
                try HistoryFiles(
                    in: "/data/" + ChangeHistory.folderName, of: identity, through: committed,
                    on: node.disk, segmentBytes: 8 << 10),
                from: start, retention: RetentionPolicy(), windowBytes: 16 << 10,
                queues: HistoryQueues(
                    writer: queue, reader: reader, longReader: reader, urgentReader: reader,
                    feeder: reader, clock: { .milliseconds(threads.now) }), logger: logger)
            if let floor = promisedFloor.take(), opened.floor > floor, !hasFailed {
                node.environment.fail("\(node.id) has lost its history before \(opened.floor)")
            }
            (history, hasReceivedState) = (opened, false)
            return opened
        }
    }

    func didLog(_ line: String) {
        if line.hasPrefix("the history cannot be written"), node.disk.changesUntilPowerLoss != 0 {
            hasFailed = true
        }
    }

    func didInstallState() { hasReceivedState = true }

    func didStop() {
        guard let ended = history.take() else { return }
        promisedFloor = hasReceivedState || ended.isMissingPart ? nil : ended.floor
    }

    func didReplaceDisk() { promisedFloor = nil }

    /// All that the history has, the oldest first; nil if it has found damage.
    func read(_ threads: SimulatedThreads) -> (floor: Zxid, transactions: [HistoricTransaction])? {
        guard let history else { return nil }
        let (floor, result) = (history.floor, JobResult<[HistoricTransaction]>())
        history.readInBackground { reader throws(HistoryGone) in
            try reader.allTransactions(after: floor, through: history.last)
        } complete: {
            if case .success(let found) = $0 { result.value = found }
        }
        threads.makeHistoryQueues().reader.drain()
        return result.value.map { (floor, $0) }
    }
}

extension HistoryReader {
    /// The transactions between two zxids, the oldest first, as the indices find them.
    func allTransactions(after: Zxid, through: Zxid) throws(HistoryGone) -> [HistoricTransaction] {
        var found: [HistoricTransaction] = []
        try forEachBackward(HistoryFilter(.root, .subtree), after: after, through: through) {
            found.append($0)
            return true
        }
        return found.reversed()
    }
}

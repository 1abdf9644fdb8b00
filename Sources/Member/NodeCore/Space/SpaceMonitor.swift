import Logging
import Storage
import Synchronization

/// Measures the free space of the disk four times a second. It has a separate queue, so that a disk
/// that hangs does not block anything else.
final class SpaceMonitor: Sendable {
    struct Measurement {
        let isLow: Bool
        // These are measured only while the node is out of the ensemble.
        var hasNewSpaceForSnapshot = false
        var hasNeededSpace = false
    }

    private struct State {
        var isLow = false
        var hasFailed = false
        /// Nil until the node has left the ensemble.
        var neededBytes: Int?
        var isStopped = false
    }

    let space: DiskSpaceTracker
    private let logger: Logger
    private let threads: any NodeThreads
    private let queue: any WorkQueue
    private let state = Mutex(State())

    init(_ space: DiskSpaceTracker, _ threads: any NodeThreads, logger: Logger) {
        self.space = space
        self.threads = threads
        self.logger = logger
        queue = threads.makeQueue(.space)
    }

    /// Returns after the first check, so that the node's first write already sees its result.
    func startPolling() {
        if state.withLock({ $0.isStopped }) { return }
        checkDiskSpace()
        queue.run(after: .milliseconds(250)) { [weak self] in self?.startPolling() }
    }

    /// Stops the checks. Returns when the last check has ended.
    func stop() {
        state.withLock { $0.isStopped = true }
        queue.drain()
    }

    /// - Parameter bytes: The size of a leader's state that did not fit on the disk; otherwise 0.
    func didLeaveEnsemble(needing bytes: Int) { state.withLock { $0.neededBytes = bytes } }

    private func checkDiskSpace() {
        do throws(StorageError) {
            var found = Measurement(isLow: try space.update())
            logLowSpaceChange(found.isLow)
            if let bytes = state.withLock({ $0.neededBytes }) {
                found.hasNewSpaceForSnapshot = try space.hasNewSpaceForSnapshot()
                found.hasNeededSpace = try space.hasSpace(for: bytes)
            } else if !found.isLow {
                return
            }
            threads.post { [found] in $0.handleSpaceMeasurement(found) }
        } catch {
            let hadFailed = state.withLock { exchange(&$0.hasFailed, with: true) }
            if !hadFailed { logger.error("cannot determine the free space of the disk: \(error)") }
        }
    }

    private func logLowSpaceChange(_ isLow: Bool) {
        let wasLow = state.withLock { state in
            state.hasFailed = false
            return exchange(&state.isLow, with: isLow)
        }
        if isLow == wasLow { return }
        if isLow {
            logger.error("the disk is nearly full: only reads and deletes are served")
        } else {
            logger.notice("the disk has room again")
        }
    }
}

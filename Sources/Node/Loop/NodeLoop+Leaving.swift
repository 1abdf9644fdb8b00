import Logging
import NIOCore
import PeerTransport
import Replica
import Storage

/// A node leaves the ensemble if its disk has no room for something that must be written, or if its
/// disk has failed.
///
/// The node does not try the write again. After a failed write, the content of the file is unknown
/// until the node reads it at its next start. Until this start, the node sends nothing to other
/// servers, but still serves the state that it has applied. If the disk was full, the node restarts
/// when there is room. If the disk has failed, the process ends a few seconds later. In these
/// seconds, the other members can read the reason in this node's status.
extension NodeLoop {
    /// How long the process continues after its disk has failed. In this time, the other members
    /// poll this node several times.
    private static let reportingTime = TimeAmount.seconds(3)

    /// Called when a necessary operation on the disk has failed.
    ///
    /// - Parameters:
    ///   - error: If there was no room, the node comes back later. Any other error ends the
    ///     process.
    ///   - reason: The operation that failed.
    ///   - bytes: How much more room the operation needs.
    func storageFailed(_ error: StorageError, _ reason: String, needing bytes: Int = 0) {
        // The error `.dead` only says that the log has failed before. `log.failure` is the first
        // error.
        let cause = error == .dead ? storage.log.failure ?? error : error
        // Without a reserve, the node does not watch the free space, so it cannot come back.
        let isLackOfSpace = cause.isLackOfSpace && roomWatch != nil
        guard !isStopping, !hasDiskFailed else { return }
        let wasHere = !hasLeft
        // From now on, this node sends nothing. The replica may still ask it to send packets, but
        // `perform` ignores this.
        hasLeft = true
        if isLackOfSpace {
            guard wasHere else { return }
            spaceGuard.waitsForSpace = true
            logger.critical("\(reason): \(error): this node takes no part until there is room")
            roomWatch?.left(needing: bytes)
        } else {
            hasDiskFailed = true
            logger.critical("\(reason): \(error): this node takes no part any more, and ends")
            eventLoop.scheduleTask(in: Self.reportingTime) { exitProcess("\(reason): \(error)") }
            guard wasHere else { return publishStatus(now) }
        }
        // `finishLeaving` runs later, because the replica may still be performing its effects.
        eventLoop.execute { [bound] in bound.value.finishLeaving() }
    }

    private func finishLeaving() {
        guard !isStopping else { return }
        replica?.stop()
        companion?.statusChanged()
        flush()
        storage.giveUpSnapshots()
        disconnect()
        publishStatus(now)
    }

    /// Stops the timer, and closes all connections to other servers.
    func disconnect() {
        timer.take()?.cancel()
        leaderConnection.take()?.close()
        listener.suspend()
        election?.stop()
    }
}

import Dispatch
import Logging
import Storage
import Synchronization

/// Checks the free space of the disk a few times a second. It has a separate thread, so that a disk
/// that hangs does not block anything else.
final class RoomWatch: Sendable {
    private struct State {
        var isLow = false
        /// Limits how often old files are removed while there is too little room.
        var purges = Throttle()
        var hasFailed = false
        /// Set while the node is out of the ensemble because of a full disk. `bytes` is the size of
        /// a leader's state that did not fit, or 0. `until` is the earliest time when the node can
        /// come back.
        var absence: (bytes: Int, until: ContinuousClock.Instant)?
        var isStopped = false
    }

    private static let interval = DispatchTimeInterval.milliseconds(250)
    /// The shortest time for which a node stays out of the ensemble after its disk was full.
    private static let shortestAbsence = Duration.seconds(2)
    /// How long the node waits until the disk has room for a leader's state. This time begins after
    /// `shortestAbsence`. When it is over, the node comes back even without this room.
    private static let longestWait = Duration.seconds(120)
    private static let betweenPurges = Duration.seconds(5)

    private let room: DiskRoom
    private let logger: Logger
    private let comeBack: @Sendable () -> Void
    private let makeRoom: @Sendable () -> Void
    private let queue = DispatchQueue(label: "aviary.room", qos: .utility)
    private let state = Mutex(State())

    /// - Parameters:
    ///   - room: The disk to check.
    ///   - logger: Gets a line when there is too little room, and when there is enough room again.
    ///   - comeBack: Called when a node that has left the ensemble can restart.
    ///   - makeRoom: Called from time to time while there is too little room, to remove old files.
    init(
        _ room: DiskRoom, logger: Logger, comeBack: @escaping @Sendable () -> Void,
        makeRoom: @escaping @Sendable () -> Void
    ) {
        self.room = room
        self.logger = logger
        self.comeBack = comeBack
        self.makeRoom = makeRoom
    }

    /// Returns after the first check, so that the node's first write already sees its result.
    func start() {
        queue.sync { lookAgainAndAgain() }
    }

    private func lookAgainAndAgain() {
        if state.withLock({ $0.isStopped }) { return }
        look()
        queue.asyncAfter(deadline: .now() + RoomWatch.interval) { [weak self] in
            self?.lookAgainAndAgain()
        }
    }

    /// Stops the checks. Returns when the last check has ended.
    func stop() {
        state.withLock { $0.isStopped = true }
        queue.sync {}
    }

    /// Called when the node has left the ensemble. The node comes back when there is room.
    ///
    /// - Parameter bytes: The size of a leader's state that did not fit on the disk; otherwise 0.
    func left(needing bytes: Int) {
        state.withLock { $0.absence = (bytes, .now + RoomWatch.shortestAbsence) }
    }

    private func look() {
        do throws(StorageError) {
            let isLow = try room.update()
            tell(isLow)
            if isLow, state.withLock({ $0.purges.isDue(after: Self.betweenPurges) }) { makeRoom() }
            guard try mayComeBack(isLow: isLow) else { return }
            state.withLock { $0.absence = nil }
            logger.notice("there is room again: this node restarts")
            comeBack()
        } catch {
            let hadFailed = state.withLock { exchange(&$0.hasFailed, with: true) }
            if !hadFailed { logger.error("cannot determine the free space of the disk: \(error)") }
        }
    }

    /// Whether the node has left, and should restart now.
    private func mayComeBack(isLow: Bool) throws(StorageError) -> Bool {
        guard let absence = state.withLock({ $0.absence }), .now >= absence.until else {
            return false
        }
        // Without snapshots, a separate disk of the log fills up with old logs. A node that has left
        // writes no snapshot, so it must restart before it can remove them.
        if isLow { return try room.hasNewRoomForSnapshot() }
        // Do not wait forever for room for a leader's state. Perhaps the leader can now send single
        // transactions instead.
        return try room.hasRoom(for: absence.bytes) || .now >= absence.until + RoomWatch.longestWait
    }

    private func tell(_ isLow: Bool) {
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

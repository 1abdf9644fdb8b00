import DequeModule
import History
import Replica
import Synchronization
import Zab

/// Delays writes of this node's clients in two cases.
///
/// - Too much of the history is not on the disk yet. Then writes wait, for a limited time.
/// - The large writes in progress have too much data together. Then further large writes wait.
///   Without this limit, a slow network could not transfer the data in time: all writes would
///   exceed their deadlines, and members would close their connections. While large writes are
///   slow, the limit is much lower, because renewals of sessions queue behind them.
///
/// Used only on the replica's thread.
final class WriteQueue {
    private struct Waiting {
        /// The time when the write is submitted if possible, even if the history is still behind.
        var latest: Milliseconds
        /// The time when the write is refused, if it still cannot be submitted.
        var end: Milliseconds
        var proceed: (_ hasSpace: Bool) -> Void
    }

    private let history: any HistoryThread
    private var small = Deque<Waiting>()
    private var large = Deque<Waiting>()
    private let underWay = BytesInFlight()
    /// The number of voters. They share the limit for data in progress.
    var voters = 1

    /// The limit for data in progress, for all voters together.
    private static let maxBytes = 8 << 20
    private static let maxBytesWhileSlow: Int = 1 << 20

    init(_ history: any HistoryThread) { self.history = history }

    private var hasSpace: Bool {
        let isSlow = underWay.isSlow.load(ordering: .relaxed)
        let maximum = isSlow ? WriteQueue.maxBytesWhileSlow : WriteQueue.maxBytes
        return underWay.count.load(ordering: .relaxed) < maximum / max(1, voters)
    }

    var isEmpty: Bool { small.isEmpty && large.isEmpty }

    private static func isLarge(_ write: Write) -> Bool {
        write.dataBytes >= WriteAdmission.largeWrite
    }

    /// Whether a write can be submitted without waiting.
    func admits(_ write: Write) -> Bool {
        switch write {
        case .createSession, .closeSession, .barrier, .changeMembers, .handOver: true
        case .put, .create, .delete, .setACL, .transaction:
            allows(0, hasWaited: false)
                && (WriteQueue.isLarge(write) ? large.isEmpty && hasSpace : small.isEmpty)
        }
    }

    /// Lets a write wait.
    ///
    /// - Parameters:
    ///   - write: The write.
    ///   - latest: When the write stops waiting.
    ///   - now: The time.
    ///   - proceed: Submits the write. If `hasSpace` is false, the write must be refused, for one of
    ///     two reasons. Either too much data are in progress, so the client would probably get no
    ///     answer in time. Or a part of the history would be lost.
    func wait(
        _ write: Write, until latest: Milliseconds, now: Milliseconds,
        then proceed: @escaping (_ hasSpace: Bool) -> Void
    ) {
        var waiting = Waiting(latest: latest, end: latest, proceed: proceed)
        if WriteQueue.isLarge(write) { return large.append(waiting) }
        waiting.latest = min(latest, now + WriteAdmission.maxSmallDelay)
        small.append(waiting)
    }

    /// Submits writes that need not wait any longer. Small and large writes have separate queues.
    /// Each queue keeps the order in which its writes arrived.
    func release(now: Milliseconds) {
        underWay.now.store(now, ordering: .relaxed)
        while let first = small.first {
            let mayEnter = allows(0, hasWaited: first.latest <= now)
            guard mayEnter || now >= first.end else { break }
            small.removeFirst().proceed(mayEnter)
        }
        while let first = large.first {
            let mayEnter =
                hasSpace && allows(WriteAdmission.largeWrite, hasWaited: first.latest <= now)
            guard mayEnter || now >= first.end else { break }
            large.removeFirst().proceed(mayEnter)
        }
    }

    private func allows(_ bytes: Int, hasWaited: Bool) -> Bool {
        bytes < WriteAdmission.minDelayedBytes(history.backlog, hasWaited: hasWaited)
    }

    /// Counts the data of a large write until the write is completed. If the client is told that
    /// the outcome is unknown, the write is still in progress, so its data still count.
    ///
    /// - Parameters:
    ///   - write: The write.
    ///   - caller: The client. The method replaces its `learnsLate`.
    ///   - now: The time.
    ///   - complete: Gets the outcome.
    /// - Returns: The completion to use for the write.
    func trackingCompletion(
        _ write: Write, caller: inout Caller, now: Milliseconds,
        complete: @escaping WriteCompletion
    ) -> WriteCompletion {
        let bytes = write.dataBytes
        guard bytes >= WriteAdmission.largeWrite else { return complete }
        underWay.count.add(bytes, ordering: .relaxed)
        caller.learnsLate = { [underWay, learnsLate = caller.learnsLate] outcome in
            underWay.finish(bytes, begunAt: now)
            learnsLate?(outcome)
        }
        return { [underWay] outcome in
            // `learnsLate` subtracts the bytes later, when the write is no longer in progress.
            if case .unknown = outcome { return complete(outcome) }
            underWay.finish(bytes, begunAt: now)
            complete(outcome)
        }
    }
}

private final class BytesInFlight: Sendable {
    let count = Atomic(0)
    /// The clock, which advances only while writes wait.
    let now: Atomic<Milliseconds> = Atomic(0)
    /// Whether the last large write took long while others waited.
    let isSlow: Atomic<Bool> = Atomic(false)

    func finish(_ bytes: Int, begunAt start: Milliseconds) {
        count.subtract(bytes, ordering: .relaxed)
        isSlow.store(now.load(ordering: .relaxed) > start + 250, ordering: .relaxed)
    }
}

import HeapModule
import Jute
import Zab

package typealias ReadCompletion = (ReadOutcome) -> Void
/// A `ReadCompletion` that another thread hands to the replica's thread.
package typealias SendableReadCompletion = @Sendable (ReadOutcome) -> Void

/// The outcome of a read that waits.
package enum ReadOutcome: Equatable, Sendable {
    /// The served tree is new enough. The caller can read it now.
    case ready
    /// The zxid that the read waits for was not applied in time.
    case late
    /// No quorum has confirmed the leader in time.
    case unavailable
}

/// Reads that wait until a quorum has confirmed the leader, or until a zxid is applied.
///
/// This is Raft's ReadIndex: one round confirms the leader for a batch of reads, and writes nothing
/// to the log. Unlike there, a learner is told no index: it sends a SYNC, and the answer arrives
/// after the commits that the reads must see.
struct PendingReads {
    struct Waiter {
        var deadline: Milliseconds
        var completion: Completion

        fileprivate var renewal: Keepalives.Renewal? {
            if case .keepalive(let renewal, _, _) = completion { renewal } else { nil }
        }
    }

    enum Completion {
        case client(ReadCompletion)
        /// The answer to a keepalive. It is valid only while the leader of this epoch still leads,
        /// because a later leader has not received the keepalive.
        indirect case keepalive(Keepalives.Renewal, Epoch, lives: Bool)
        /// A write that this node could not turn into a request. This node's tree may have been out
        /// of date. So the node tries again after a linearizable read. It refuses the write only if
        /// this attempt fails too.
        case write(PendingWrite)
        /// The answer to an observer that takes over a session. The answer is sent when all earlier
        /// writes of this session are committed.
        case takeover(SessionID, LearnerConnection)
    }

    /// Reads that have ended, but whose callers do not have the outcome yet.
    private var ended: [(Completion, ReadOutcome)] = []

    mutating func takeEnded() -> [(Completion, ReadOutcome)] {
        exchange(&ended, with: [])
    }

    private mutating func end(_ waiters: [Waiter], _ outcome: ReadOutcome) {
        for waiter in waiters { ended.append((waiter.completion, outcome)) }
    }

    /// The reads of each round in progress. In a round, a quorum confirms that the leader still
    /// leads. One confirmation is enough for all reads of the round.
    private var rounds: [ReadToken: [Waiter]] = [:]
    /// Reads that wait for the next round, which confirms all of them.
    private(set) var gathering: [Waiter] = []
    private var nextToken: ReadToken = 1
    /// The rounds that wait for the answer to a SYNC, oldest first. The answers come in the same
    /// order, and do not say which SYNC they answer.
    var syncs: [ReadToken] = []
    /// Reads that wait until a zxid is applied. Clients choose the zxids, so there may be thousands
    /// of different ones.
    private var applying: Heap<Applying> = []

    private struct Applying: Comparable {
        var zxid: Zxid
        var order: UInt64
        var waiter: Waiter

        static func == (left: Applying, right: Applying) -> Bool { left.order == right.order }

        static func < (left: Applying, right: Applying) -> Bool {
            (left.zxid, left.order) < (right.zxid, right.order)
        }
    }

    private var lastOrder: UInt64 = 0

    var awaitZxids: Bool { !applying.isEmpty }
    var haveEnded: Bool { !ended.isEmpty }
    var isRoundUnderWay: Bool { !rounds.isEmpty }

    /// When `expire` must next search for reads whose deadline has passed.
    private(set) var nextDeadline = Milliseconds.max

    mutating func enqueue(_ waiter: Waiter) {
        gathering.append(waiter)
        nextDeadline = min(nextDeadline, waiter.deadline)
    }

    /// Starts a round for all reads gathered so far.
    mutating func beginRound() -> ReadToken {
        let token = nextToken
        nextToken += 1
        rounds[token] = exchange(&gathering, with: [])
        return token
    }

    /// Called if a round of reads could not start, or has failed. Its reads wait for the next
    /// round.
    mutating func requeueRound(_ token: ReadToken) {
        gathering = (rounds.removeValue(forKey: token) ?? []) + gathering
        syncs.removeAll { $0 == token }
    }

    /// Called when a quorum has confirmed the leader in a round of reads. These reads then wait
    /// only until `zxid` is applied.
    mutating func confirm(_ token: ReadToken, through zxid: Zxid, applied: Zxid) {
        let waiters = rounds.removeValue(forKey: token) ?? []
        zxid <= applied && applying.isEmpty ? end(waiters, .ready) : wait(for: zxid, waiters)
    }

    mutating func wait(for zxid: Zxid, _ waiters: [Waiter]) {
        for waiter in waiters {
            lastOrder += 1
            applying.insert(Applying(zxid: zxid, order: lastOrder, waiter: waiter))
            nextDeadline = min(nextDeadline, waiter.deadline)
        }
    }

    mutating func applied(through zxid: Zxid) {
        while let first = applying.min, first.zxid <= zxid {
            ended.append((first.waiter.completion, .ready))
            applying.removeMin()
        }
    }

    /// Called when the leader is lost. All rounds end, and their reads wait for a new round.
    mutating func abandonRounds() {
        gathering += rounds.sorted { $0.key < $1.key }.flatMap(\.value)
        rounds = [:]
        syncs = []
    }

    /// Called after `abandonRounds`. Keepalives must not wait as long as reads do, because their
    /// clients need the time to try another node.
    mutating func takeKeepalives() -> [Keepalives.Renewal] {
        let confirmed = applying.unordered.filter { $0.waiter.renewal != nil }
        if !confirmed.isEmpty {
            applying = Heap(applying.unordered.filter { $0.waiter.renewal == nil })
        }
        defer { gathering.removeAll { $0.renewal != nil } }
        return (confirmed.sorted().map(\.waiter) + gathering).compactMap(\.renewal)
    }

    mutating func expire(_ now: Milliseconds) {
        guard nextDeadline <= now else { return }
        gathering = expire(gathering, now)
        for token in rounds.keys.sorted() {
            rounds[token] = expire(rounds[token] ?? [], now)
        }
        // Reads end in the order in which they came.
        let late = applying.unordered.filter { $0.waiter.deadline <= now }
        end(late.sorted { $0.order < $1.order }.map(\.waiter), .late)
        if !late.isEmpty {
            applying = Heap(applying.unordered.filter { $0.waiter.deadline > now })
        }
        let waiters = [gathering, applying.unordered.map(\.waiter)] + rounds.values
        let earliest = waiters.joined().map(\.deadline).min() ?? .max
        // Going through all reads takes long. So this happens at most 50 times a second, even if
        // thousands of reads have different deadlines.
        nextDeadline = max(earliest, now + PendingReads.minPause)
    }

    private static let minPause: Milliseconds = 20

    mutating func abandonAll() {
        abandonRounds()
        end(gathering, .unavailable)
        gathering = []
        end(applying.unordered.sorted().map(\.waiter), .late)
        applying = []
    }

    private mutating func expire(_ waiters: [Waiter], _ now: Milliseconds) -> [Waiter] {
        end(waiters.filter { $0.deadline <= now }, .unavailable)
        return waiters.filter { $0.deadline > now }
    }
}

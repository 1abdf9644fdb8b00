internal import Synchronization

// The memory for large bodies and large answers is limited, for all connections together.
extension Connection {
    /// Whether there is memory for `count` more bytes of the body. Without a limit, clients could
    /// fill the memory: each client could send most of a body, and then nothing more.
    func hasCapacity(for count: Int) -> Bool {
        let total = body.count + count
        guard total > Connection.uncountedBytes else { return true }
        let memory = bodyMemory ?? BodyMemory(counters: loop.counters)
        bodyMemory = memory
        let isSmall = total <= Connection.maxSmallBytes
        return memory.grow(to: total) <= loop.configuration.bodyMemoryBytes * (isSmall ? 2 : 1)
    }

    func dropBody() {
        body = []
        bodyMemory = nil
    }

    /// Whether there is memory for the answer. Without a limit, clients could fill the memory by
    /// not reading their answers. The answer to a write is sent even above the limit, because the
    /// client cannot safely repeat the write. If the answer has `isRepeatable` set, the request
    /// counts as a read.
    func hasCapacity(for response: HTTPResponse) -> Bool {
        let bytes = response.body.count
        guard bytes > Connection.uncountedAnswerBytes else { return true }
        let (total, limit) = adjustAnswerMemory(like: bytes, adding: bytes)
        if total > max(bytes, limit), mayRefuse(response) {
            adjustAnswerMemory(like: bytes, adding: -bytes)
            return false
        }
        countedAnswer = (bytes, loop.now)
        return true
    }

    /// Changes the sum of all answers of the same size class as an answer of `bytes`. Small answers
    /// have their own sum and limit, so that they still work when large ones have used up the memory.
    @discardableResult
    private func adjustAnswerMemory(like bytes: Int, adding change: Int = 0) -> (
        total: Int, limit: Int
    ) {
        let limit = loop.configuration.answerMemoryBytes
        return bytes > Connection.maxSmallBytes
            ? (loop.counters.answers.add(change, ordering: .relaxed).newValue, limit)
            : (loop.counters.smallAnswers.add(change, ordering: .relaxed).newValue, 2 * limit)
    }

    /// See `HTTPExchange.reserveAnswer`. Called on any thread.
    func reserveAnswer(bytes: Int) -> AnswerReservation? {
        guard bytes > Connection.maxSmallBytes else { return .nothing }
        let counters = loop.counters
        let others = counters.reservedAnswers.add(bytes, ordering: .relaxed).oldValue
        let reserved = ReservedAnswer(bytes: bytes, counters: counters)
        guard others + counters.madeAnswers <= loop.configuration.answerMemoryBytes else {
            return nil
        }
        return AnswerReservation(reserved: reserved)
    }

    /// Whether an answer of `bytes`, which `total` includes, is too much. The only large answer may
    /// exceed the limit. Otherwise its client could never get it, however often it asks.
    private func exceedsLimit(_ total: Int, with bytes: Int) -> Bool {
        total > max(bytes, loop.configuration.answerMemoryBytes)
    }

    private func mayRefuse(_ response: HTTPResponse) -> Bool {
        (traits.isRead || response.isRepeatable) && !response.isEssential
    }

    /// Returns the answer to request `number`, or a refusal if there is no memory for it. Called on
    /// any thread. While the loop is busy, other threads could otherwise make answers without limit.
    func chargeOrRefuse(_ response: HTTPResponse, to number: UInt64) -> HTTPResponse {
        guard response.body.count > Connection.maxSmallBytes else { return response }
        let counters = loop.counters
        var response = response
        response.queued = QueuedAnswer(bytes: response.body.count, counters: counters)
        // `traits.isRead` does not change while the request is in progress.
        guard exceedsLimit(counters.madeAnswers, with: response.body.count),
            exchange.withLock({ $0.isInProgress(number) && mayRefuse(response) })
        else { return response }
        response.discard()
        return refuse(.tooManyAnswers, head: nil)
    }

    /// Called when the answer has ended. Frees the bytes that were not sent, because other threads
    /// can keep the connection object for a long time.
    func answerEnded() {
        if isOutside { outside.outbox = Outbox() }
        if let (bytes, _) = countedAnswer.take() { adjustAnswerMemory(like: bytes, adding: -bytes) }
    }

    /// Whether the client has been reading an answer for more than 5 seconds, and all answers of
    /// this size class now use more than half of their memory.
    var blocksAnswerMemory: Bool {
        guard let (bytes, since) = countedAnswer, loop.now > since + Connection.timeout else {
            return false
        }
        let (total, limit) = adjustAnswerMemory(like: bytes)
        return total > limit / 2
    }

    /// Whether the client has been sending a body for more than 5 seconds, and all bodies together
    /// now use more than half of the memory for bodies.
    var blocksBodyMemory: Bool {
        bodyMemory != nil && loop.now > progress.bodySince + Connection.timeout
            && loop.counters.bodies.load(ordering: .relaxed) > loop.configuration.bodyMemoryBytes
                / 2
    }

    /// Bodies of up to this size do not count for the limit `bodyMemoryBytes`. For bodies of up to
    /// `maxSmallBytes`, the limit is twice as high, so that small bodies are still accepted
    /// when large ones have reached the limit.
    private static let uncountedBytes = 1 << 10
    /// Answers of up to this size are bounded only by the limit of connections.
    static let uncountedAnswerBytes = 16 << 10
    private static let timeout: UInt64 = 5_000_000_000
}

/// Counts the bytes of one body in `ServerCounters.bodies`, as long as this object exists.
final class BodyMemory: Sendable {
    private let bytes = Atomic(0)
    private let counters: ServerCounters

    init(counters: ServerCounters) {
        self.counters = counters
    }

    /// Sets the size of this body.
    ///
    /// - Returns: The size of all bodies together.
    func grow(to total: Int) -> Int {
        let before = bytes.exchange(total, ordering: .relaxed)
        return counters.bodies.add(total - before, ordering: .relaxed).newValue
    }

    deinit {
        counters.bodies.subtract(bytes.load(ordering: .relaxed), ordering: .relaxed)
    }
}

extension ServerCounters {
    /// The bytes of large answers that are queued or being sent.
    fileprivate var madeAnswers: Int {
        queuedAnswers.load(ordering: .relaxed) + answers.load(ordering: .relaxed)
    }
}

/// Memory for an answer that is not made yet. It is reserved as long as this value exists. Only
/// other reservations are refused because of it, and not reads.
package struct AnswerReservation: Sendable {
    package static let nothing = AnswerReservation(reserved: nil)

    fileprivate let reserved: ReservedAnswer?
}

/// Subtracts the bytes of one answer from `ServerCounters.reservedAnswers` when it is destroyed.
private final class ReservedAnswer: Sendable {
    private let bytes: Int
    private let counters: ServerCounters

    init(bytes: Int, counters: ServerCounters) {
        self.bytes = bytes
        self.counters = counters
    }

    deinit { counters.reservedAnswers.subtract(bytes, ordering: .relaxed) }
}

/// Counts the bytes of one answer in `ServerCounters.queuedAnswers`, as long as this object exists.
final class QueuedAnswer: Sendable {
    private let bytes: Int
    private let counters: ServerCounters

    init(bytes: Int, counters: ServerCounters) {
        self.bytes = bytes
        self.counters = counters
        counters.queuedAnswers.add(bytes, ordering: .relaxed)
    }

    deinit { counters.queuedAnswers.subtract(bytes, ordering: .relaxed) }
}

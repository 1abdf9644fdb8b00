/// How fast a request arrives, to detect clients that are slow on purpose. Times are nanoseconds of
/// the loop's clock.
///
/// This is necessary because libmicrohttpd's own timeout starts again with every byte. The library
/// also reports nothing before a request line is complete. So until the line is complete, our code
/// looks at the number of bytes that the kernel has received.
struct TransferProgress {
    private(set) var idleSince: UInt64
    /// Whether a request on this connection has already ended.
    private var hasServed = false
    /// How many bytes had been received at the first inspection after the last request. If there
    /// are more bytes later, the next request has begun.
    private var idleReceived: UInt64?
    /// When bytes of an incomplete request line were first noticed.
    private var dribblingSince: UInt64?
    private var headSince: UInt64 = 0
    private(set) var bodySince: UInt64 = 0
    var lastByteAt: UInt64 = 0
    var bodyBytes = 0
    /// The first inspection of the answer: its time, and how many bytes the client had
    /// acknowledged.
    var answerStart: (time: UInt64, acknowledged: UInt64)?

    init(now: UInt64) {
        idleSince = now
    }

    mutating func headBegan(now: UInt64) {
        headSince = hasServed ? dribblingSince ?? now : idleSince
    }

    mutating func bodyBegan(now: UInt64) {
        bodySince = now
        lastByteAt = now
        bodyBytes = 0
    }

    mutating func requestEnded(now: UInt64) {
        idleSince = now
        hasServed = true
        idleReceived = nil
        dribblingSince = nil
        answerStart = nil
    }

    enum Idleness {
        case inTime
        /// The client has connected, but has never sent a byte.
        case silent
        /// The client takes too long to send a request line.
        case dribbling
    }

    mutating func checkIdle(now: UInt64, limit: Duration, received: UInt64?) -> Idleness {
        guard hasServed else {
            if elapsed(from: idleSince, to: now) <= limit { return .inTime }
            return received == 0 ? .silent : .dribbling
        }
        guard let received else { return .inTime }
        guard let idleReceived else {
            idleReceived = received
            return .inTime
        }
        guard received > idleReceived else { return .inTime }
        guard let dribblingSince else {
            dribblingSince = now
            return .inTime
        }
        return elapsed(from: dribblingSince, to: now) > limit ? .dribbling : .inTime
    }

    func isHeadLate(now: UInt64, limit: Duration) -> Bool {
        elapsed(from: headSince, to: now) > limit
    }

    /// - Parameters:
    ///   - now: The loop's time.
    ///   - limit: The longest pause. When this time has passed since the start of the body, the
    ///     average rate is checked too.
    ///   - rate: How many bytes must arrive each second, on average.
    /// - Returns: Whether the body pauses too long or is too slow.
    func isBodyLate(now: UInt64, limit: Duration, rate: Int) -> Bool {
        if elapsed(from: lastByteAt, to: now) > limit { return true }
        let total = elapsed(from: bodySince, to: now)
        return total > limit && bodyBytes < rate * Int(total.components.seconds)
    }

    /// Whether the answer has taken longer than `limit`, and the client has read fewer than `rate`
    /// bytes each second, on average.
    mutating func isAnswerLate(
        now: UInt64, limit: Duration, rate: Int, acknowledged: UInt64?
    ) -> Bool {
        guard let acknowledged else { return false }
        let start = answerStart ?? (now, acknowledged)
        answerStart = start
        let total = elapsed(from: start.time, to: now)
        return total > limit
            && Int(acknowledged &- start.acknowledged) < rate * Int(total.components.seconds)
    }

    private func elapsed(from start: UInt64, to now: UInt64) -> Duration {
        .nanoseconds(now > start ? Int64(now - start) : 0)
    }
}

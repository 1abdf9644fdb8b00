import Jute
import Testing

@testable import Replica

@Suite struct UsedSessionsTests {
    private static let session = SessionID(rawValue: 7)

    @Test func `each use is reported once`() {
        var used = UsedSessions()
        used.recordUse(Self.session, until: 5_000)
        #expect(used.takeUnreported(now: 1_000).map(\.timeoutMs) == [4_000])
        #expect(used.takeUnreported(now: 2_000).isEmpty)
        used.recordUse(Self.session, until: 1_999)
        #expect(used.takeUnreported(now: 2_000).isEmpty)
    }

    @Test func `all sessions that have not expired are reported to a new leader`() {
        var used = UsedSessions()
        used.recordUse(Self.session, until: 5_000)
        _ = used.takeUnreported(now: 1_000)
        used.reportAllAgain()
        #expect(used.takeUnreported(now: 2_000).map(\.timeoutMs) == [3_000])
        used.reportAllAgain()
        #expect(used.takeUnreported(now: 6_000).isEmpty)
    }

    @Test func `no report is larger than a packet may be`() {
        var used = UsedSessions()
        for number in Int64(1)...250_000 {
            used.recordUse(SessionID(rawValue: number), until: 1_000_000 - number)
        }
        let reports = (0..<4).map { _ in used.takeUnreported(now: 0) }
        #expect(reports.map(\.count) == [100_000, 100_000, 50_000, 0])
        #expect(reports[0].last?.session == SessionID(rawValue: 250_000))
        #expect(SessionTouch.encodeList(reports[0]).count < juteMaximumLength)
    }

    @Test func `the time in which the process stood still does not count`() {
        var used = UsedSessions()
        used.extendIfPaused(now: 1_000, maxInterval: 1_000)
        used.recordUse(Self.session, until: 5_000)
        _ = used.takeUnreported(now: 1_000)
        used.extendIfPaused(now: 9_000, maxInterval: 1_000)
        #expect(used.takeUnreported(now: 9_000).map(\.timeoutMs) == [4_000])
        used.remove(Self.session)
        used.extendIfPaused(now: 20_000, maxInterval: 1_000)
        #expect(used.takeUnreported(now: 20_000).isEmpty)
    }

    @Test func `endless pauses do not keep a session alive, unless it is used`() {
        var used = UsedSessions()
        used.extendIfPaused(now: 0, maxInterval: 1_000)
        for start in [0, 100_000] as [Int64] {
            used.recordUse(Self.session, until: start + 4_000)
            let reports = stride(from: start + 5_000, through: start + 100_000, by: 5_000).map {
                used.extendIfPaused(now: $0, maxInterval: 1_000)
                return used.takeUnreported(now: $0).count
            }
            #expect(reports.reduce(0, +) == 5, "one pause within the timeout, and four later ones")
        }
    }

    @Test func `a session that had ended before does not come back`() {
        var used = UsedSessions()
        used.extendIfPaused(now: 1_000, maxInterval: 1_000)
        used.recordUse(Self.session, until: 1_500)
        used.extendIfPaused(now: 1_600, maxInterval: 1_000)
        used.extendIfPaused(now: 9_000, maxInterval: 1_000)
        #expect(used.takeUnreported(now: 9_000).isEmpty)
    }
}

import Jute
import Testing
import Zab
import ZnodeTree

@testable import Replica

@Suite struct LeadershipTests {
    @Test func `a renewal before a leader is established does not shorten the session`() {
        let first = LoneLeader()
        let session = first.replica.newSessionID()
        _ = first.send(
            .createSession(timeoutMs: 4_000), as: Caller(identities: [], session: session))
        first.sync()
        let next = LoneLeader(log: first.log, starts: false)
        next.replica.status.role = .leading
        next.replica.renew(session, for: 1, now: 0)
        #expect(next.replica.leadership == nil)
        next.replica.step(.start(heldFor: nil), now: 0)
        for lives in [true, false] {
            next.wait(3_900)
            next.sync()
            #expect(next.replica.served.read { $0.timeout(of: session) != nil } == lives)
        }
    }
}

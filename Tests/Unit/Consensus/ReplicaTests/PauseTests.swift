import Jute
import Replica
import Testing
import ZnodeTree

@Suite struct PauseTests {
    @Test func `a pause just after the election ends no session`() {
        let earlier = LoneLeader()
        let session = earlier.replica.newSessionID()
        _ = earlier.send(
            .createSession(timeoutMs: 4_000), as: Caller(identities: [], session: session))
        earlier.sync()

        let leader = LoneLeader(log: earlier.log)
        func isAlive() -> Bool {
            leader.sync()
            return leader.replica.served.read { $0.timeout(of: session) != nil }
        }
        leader.pause(8_000)
        leader.wait(1_000)
        #expect(isAlive())
        leader.wait(6_000)
        #expect(!isAlive())
    }
}

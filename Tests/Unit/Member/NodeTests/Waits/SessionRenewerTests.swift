import Jute
import Synchronization
import Testing

@testable import Node

@Suite struct SessionRenewerTests {
    @Test(.timeLimit(.minutes(2)))
    func `a session is renewed for as long as a request of its client is under way`()
        async throws
    {
        let (renewals, renewal) = AsyncStream.makeStream(of: [SessionID: Duration].self)
        let uses = SessionRenewer { renewal.yield($0) }
        let (one, other) = (SessionID(rawValue: 1), SessionID(rawValue: 2))
        let hasLeft = Mutex(false)
        let first = uses.begin(one) { .milliseconds(30) }
        var second: SessionUse? = uses.begin(one) { .milliseconds(20) }
        let third = uses.begin(other) { hasLeft.withLock { $0 } ? nil : .zero }
        var next = renewals.makeAsyncIterator()
        func hear(_ expected: [SessionID: Duration]) async {
            while await next.next() != expected {}
        }
        await hear([one: .milliseconds(20), other: .zero])
        hasLeft.withLock { $0 = true }
        await hear([one: .milliseconds(20)])
        second = nil
        await hear([one: .milliseconds(30)])
        withExtendedLifetime((first, second, third)) {}
    }
}

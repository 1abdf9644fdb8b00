import AviaryKit
import Synchronization
import Testing

@Suite struct KeyExpiryTests {
    /// Each write's answer is lost, and the program is paused during one request. A GET is a probe.
    @Test(arguments: [
        ("GET a", 11, [], AviaryError.Outcome.notApplied),
        ("POST a", 11, ["POST a"], .unknown),
        ("GET b", 11, ["POST a"], .unknown),
        ("POST b", 11, ["POST a", "POST b"], .unknown),
        ("DELETE a", 11, ["POST a", "POST b", "DELETE a"], .unknown),
        ("POST a", 4, ["POST a", "POST b", "DELETE a"], .notApplied),
    ])
    func `an old key is neither sent nor cancelled`(
        pausedIn: String, minutes: Int, sent: [String], outcome: AviaryError.Outcome
    ) async {
        let time = Mutex(ContinuousClock.now)
        let script = Script { request, host in
            if "\(request.method) \(host)" == pausedIn {
                time.withLock { $0 += .seconds(60 * minutes) }
            }
            return request.method == .POST ? .lost : .node()
        }
        let client = script.client { time.withLock { $0 } }
        let error = await #expect(throws: AviaryError.self) {
            try await client.send(AviaryRequest(.POST, "/v1/znodes/q").once())
        }
        #expect(error?.outcome == outcome)
        #expect(script.sent == sent)
    }

    @Test(arguments: [
        (29, ["POST a", "POST b", "DELETE a"], AviaryError.Outcome.notApplied),
        (31, ["POST a", "DELETE b"], .notApplied), (46, ["POST a"], .unknown),
    ])
    func `a retention of a minute ends retries and cancellations in time`(
        seconds: Int, sent: [String], outcome: AviaryError.Outcome
    ) async {
        let time = Mutex(ContinuousClock.now)
        let headers = [("Aviary-Node", "1"), ("Aviary-Key-Retention-Ms", "60000")]
        let script = Script { request, host in
            guard request.method == .POST else {
                return .success(AviaryAnswer(status: 200, headers: headers))
            }
            if host == "a" { time.withLock { $0 += .seconds(seconds) } }
            return .lost
        }
        let client = script.client { time.withLock { $0 } }
        let error = await #expect(throws: AviaryError.self) {
            try await client.send(AviaryRequest(.POST, "/v1/znodes/q").once())
        }
        #expect(error?.outcome == outcome)
        #expect(script.sent.filter { !$0.hasPrefix("GET") } == sent)
    }

    @Test func `a second copy that arrives too late is no plain success`() async {
        let time = Mutex(ContinuousClock.now)
        let client = Script { request, host in
            guard request.method == .POST else { return .node() }
            if host == "a" { return .lost }
            time.withLock { $0 += .seconds(660) }
            return .node()
        }.client { time.withLock { $0 } }
        let error = await #expect(throws: AviaryError.self) {
            try await client.send(AviaryRequest(.POST, "/v1/znodes/q").once())
        }
        #expect(error?.outcome == .unknown)
    }
}

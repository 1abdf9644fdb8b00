import PeerTransport
import Testing

@Suite struct SharedTimerTests {
    @Test(arguments: [
        (250, 1_003, 1_250), (1_000, 1_003, 2_000), (250, 1_200, 1_500), (100, 1_003, 1_103),
    ])
    func `only a pause of whole periods is rounded`(pause: Int, now: Int, end: Int) {
        #expect(
            SharedTimer.end(of: .milliseconds(pause), after: UInt64(now) * 1_000_000) == end
                * 1_000_000)
    }

    @Test func `a cancelled sleep ends, however long it is`() async {
        let sleeper = Task { await SharedTimer.sleep(for: .milliseconds(Int64.max)) }
        #expect(await SharedTimer.sleep(for: .milliseconds(1)))
        sleeper.cancel()
        #expect(await !sleeper.value)
    }
}

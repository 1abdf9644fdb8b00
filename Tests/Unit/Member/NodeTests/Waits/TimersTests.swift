import Node
import Testing

@Suite struct TimersTests {
    @Test func `deadlines come in order, never early, at most a tick late`() {
        var timers = Timers<Int>(tickMs: 10, now: 1_000)
        for deadline in [1_500, 1_001, 1_005, 1_011, 1_160, 9_999, 1_010] {
            _ = timers.set(deadline, at: Int64(deadline))
        }
        var come: [Int] = []
        for now in stride(from: Int64(1_000), through: 10_000, by: 5) {
            for deadline in timers.advance(to: now) {
                #expect(Int64(deadline) <= now && now < Int64(deadline) + 10)
                come.append(deadline)
            }
        }
        #expect(come == [1_001, 1_005, 1_010, 1_011, 1_160, 1_500, 9_999])
        #expect(timers.isEmpty)
    }

    @Test func `what is cancelled does not come`() {
        var timers = Timers<String>(tickMs: 10, now: 0)
        let first = timers.set("first", at: 50)
        let second = timers.set("second", at: 50)
        timers.cancel(first)
        #expect(timers.advance(to: 100) == ["second"])
        let third = timers.set("third", at: 200)
        timers.cancel(third)
        #expect(timers.isEmpty)
        #expect(timers.advance(to: 300) == [])
        _ = second
    }

    @Test func `a long pause loses nothing`() {
        var timers = Timers<Int>(tickMs: 10, now: 0)
        for index in 0..<200 { _ = timers.set(index, at: Int64(index) * 7) }
        #expect(timers.advance(to: 1_000_000) == Array(0..<200))
    }

    @Test func `a deadline that has passed comes with the next tick`() {
        var timers = Timers<Int>(tickMs: 10, now: 500)
        _ = timers.set(1, at: 3)
        #expect(timers.advance(to: 509) == [])
        #expect(timers.advance(to: 510) == [1])
    }
}

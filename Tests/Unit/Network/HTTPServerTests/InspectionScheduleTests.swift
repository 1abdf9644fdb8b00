import Testing

@testable import HTTPServer

@Suite struct InspectionScheduleTests {
    @Test(arguments: [1, 3, 255, 256, 5_000])
    func `the oldest connection is inspected every second, although new ones keep coming`(
        first: Int
    ) {
        var sweep = InspectionSchedule()
        var (count, last) = (first, UInt64(0))
        while sweep.next < 20_000_000_000 {
            let now = sweep.next
            if sweep.nextBatch(of: count, now: now).contains(0) { last = now }
            #expect(now - last < 2_000_000_000)
            count += 3
        }
    }
}

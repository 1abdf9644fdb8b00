import History
import Jute
import Testing

@Suite struct HistoryHandoverTests {
    typealias Replaced = HistoryHandover.Replaced
    typealias Verdict = HistoryHandover.Verdict

    private static func floor(_ number: Int64) -> Replaced {
        .reported(floor: Zxid(rawValue: number))
    }

    @Test(
        arguments: [
            ([floor(0)], [90], true, .keep),
            ([floor(10)], [11, 50, 90], true, .keep),
            ([floor(10)], [10, 90], true, .remove),
            ([floor(10)], [5, 90], true, .remove),
            ([floor(0)], [90], false, .remove),
            ([.unheard], [10, 90], true, .keep),
            ([.unheard], [0, 90], true, .remove),
            ([.failed], [10, 90], true, .remove),
            ([.failed, floor(0)], [90], true, .keep),
            ([], [90], true, .remove),
        ] as [([Replaced], [Int64], Bool, Verdict)])
    func `a replaced member stays only while it alone may have wanted history`(
        replaced: [Replaced], staying: [Int64], wantsHistory: Bool, verdict: Verdict
    ) {
        var handover = HistoryHandover()
        let situation = HistoryHandover.Situation(
            replaced: replaced, stayingFloors: staying.map { Zxid(rawValue: $0) },
            wantsHistory: wantsHistory, fetchedBytes: 0)
        #expect(handover.decide(situation, hasVoteMoved: true, now: .zero) == verdict)
    }

    /// Each look has its second, the fetched bytes, and whether the vote has moved.
    @Test(
        arguments: [
            ([(0, 0, true), (29, 0, true)], .keep),
            ([(0, 0, true), (29, 0, true), (30, 0, true)], .giveUp),
            ([(0, 0, true), (29, 1, true), (58, 2, true), (87, 2, true)], .keep),
            ([(0, 0, true), (29, 1, true), (59, 1, true)], .giveUp),
            ([(0, 0, false), (100, 0, false)], .keep),
            ([(0, 0, false), (100, 0, true), (129, 0, true)], .keep),
        ] as [([(Int, Int, Bool)], Verdict)])
    func `the new member gives up after 30 s without progress`(
        looks: [(Int, Int, Bool)], verdict: Verdict
    ) {
        var handover = HistoryHandover()
        let verdicts = looks.map { second, bytes, hasVoteMoved in
            let situation = HistoryHandover.Situation(
                replaced: [Self.floor(0)], stayingFloors: [Zxid(rawValue: 90)], wantsHistory: true,
                fetchedBytes: bytes)
            return handover.decide(
                situation, hasVoteMoved: hasVoteMoved, now: .seconds(second))
        }
        #expect(verdicts == Array(repeating: .keep, count: looks.count - 1) + [verdict])
    }
}

import Jute
import Testing

@testable import History

private func zxid(_ counter: UInt32) -> Zxid { Zxid(epoch: 1, counter: counter) }
private func place(_ counter: UInt32) -> HistoryPosition { HistoryPosition(zxid: zxid(counter)) }
private func source(_ id: PeerID, floor: UInt32 = 0, last: UInt32 = 99) -> HistoryFetch.Source {
    HistoryFetch.Source(id: id, floor: zxid(floor), last: zxid(last))
}

@Suite struct FetchRuleTests {
    private let hole = ChangeHistory.Hole(after: zxid(20), lastBefore: nil, through: zxid(50))

    private var doubtfulHole: ChangeHistory.Hole {
        var doubtful = hole
        doubtful.lastBefore = TransactionStamp(
            HistoricTransaction(
                zxid: zxid(18), time: 0, session: .none, operation: .setData, changes: []))
        return doubtful
    }

    private func actions(_ inputs: [HistoryFetch.Input]) -> [HistoryFetch.Action] {
        var fetch = HistoryFetch()
        return inputs.map { fetch.step($0, lacksSpace: false, now: .zero) }
    }

    @Test(
        arguments: [
            ([], .rest),
            ([source(2, floor: 50)], .rest),
            ([source(2, last: 49)], .rest),
            ([source(2, floor: 30), source(3)], .ask(3, after: place(20), through: zxid(50))),
            ([source(2, floor: 30)], .ask(2, after: place(30), through: zxid(50))),
            ([source(3), source(2)], .ask(2, after: place(20), through: zxid(50))),
        ] as [([HistoryFetch.Source], HistoryFetch.Action)])
    func `the source is the member whose history begins earliest`(
        sources: [HistoryFetch.Source], action: HistoryFetch.Action
    ) {
        #expect(actions([.tick(hole, sources)]) == [action])
    }

    @Test func `pieces are stored until they reach the end of the hole`() {
        #expect(
            actions([
                .tick(hole, [source(2)]), .received([1]), .stored(place(30)), .received([2]),
                .stored(place(50)), .finished(isAdopted: true),
            ]) == [
                .ask(2, after: place(20), through: zxid(50)),
                .perform(.store(hole, piece: [1], after: place(20))),
                .ask(2, after: place(30), through: zxid(50)),
                .perform(.store(hole, piece: [2], after: place(30))),
                .perform(.finish(hole, isComplete: true)), .rest,
            ])
    }

    @Test(
        arguments: [
            (true, .ask(2, after: place(20), through: zxid(50))), (false, .rest), (nil, .rest),
        ] as [(Bool?, HistoryFetch.Action)])
    func `doubtful history is compared first`(isSame: Bool?, action: HistoryFetch.Action) {
        #expect(
            actions([.tick(doubtfulHole, [source(2)]), .received([1]), .compared(isSame: isSame)])
                == [
                    .ask(2, after: place(17), through: zxid(18)),
                    .perform(.compare(doubtfulHole, with: [1])), action,
                ])
    }

    @Test(arguments: [(false, [0, 1, 3, 7, 15, 31, 63, 123, 183]), (true, [0, 3_600])])
    func `each failure makes the pause longer`(lacksSpace: Bool, starts: [Int]) {
        var fetch = HistoryFetch()
        let found = (0...starts[starts.count - 1]).filter { second in
            func step(_ input: HistoryFetch.Input) -> HistoryFetch.Action {
                fetch.step(input, lacksSpace: lacksSpace, now: .seconds(second))
            }
            guard step(.tick(hole, [source(2)])) != .rest else { return false }
            #expect(step(.received(nil)) == .perform(.finish(hole, isComplete: false)))
            return step(.finished(isAdopted: false)) == .rest
        }
        #expect(found == starts)
        #expect(fetch.shortfall(now: .seconds(3_600)) == (lacksSpace ? .noRoom : nil))
        #expect(fetch.shortfall(now: .seconds(7_200)) == nil)
    }
}

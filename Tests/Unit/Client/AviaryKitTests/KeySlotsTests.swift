import Testing

@testable import AviaryKit

@Suite struct KeySlotsTests {
    /// The slot's first write took `age` milliseconds, and the client has then paused for `idle`.
    @Test(arguments: [
        (offer: "1", retention: "", age: 0, idle: 999, token: "a", isUsedAgain: true),
        (offer: "1", retention: "", age: 0, idle: 1_000, token: "a", isUsedAgain: false),
        (offer: "1", retention: "", age: 59_999, idle: 0, token: "a", isUsedAgain: true),
        (offer: "1", retention: "", age: 60_000, idle: 0, token: "a", isUsedAgain: false),
        (offer: "1", retention: "60000", age: 6_000, idle: 0, token: "a", isUsedAgain: false),
        (offer: "1", retention: "", age: 0, idle: 0, token: "b", isUsedAgain: false),
        (offer: "2", retention: "", age: 0, idle: 0, token: "a", isUsedAgain: false),
        (offer: "", retention: "", age: 0, idle: 0, token: "a", isUsedAgain: false),
    ])
    func `a slot is used again only while it is offered, fresh and the client's own`(
        row: (
            offer: String, retention: String, age: Int, idle: Int, token: String, isUsedAgain: Bool
        )
    ) {
        let slots = KeySlots()
        let start = ContinuousClock.now
        let first = slots.take(token: "a", now: start)
        let headers = [("Aviary-Key-Next", row.offer), ("Aviary-Key-Retention-Ms", row.retention)]
        slots.keepIfOffered(
            first, in: AviaryAnswer(status: 200, headers: headers),
            now: start + .milliseconds(row.age))
        let now = start + .milliseconds(row.age + row.idle)
        let second = slots.take(token: row.token, now: now)
        #expect((second.key == first.key) == row.isUsedAgain)
        #expect(second.number == (row.isUsedAgain ? 1 : 0))
        #expect(slots.take(token: row.token, now: now).number == 0)
    }

    @Test(arguments: [true, false])
    func `a slot ends with the connection on which it was offered`(isOpen: Bool) {
        let (slots, now) = (KeySlots(), ContinuousClock.now)
        var answer = AviaryAnswer(status: 200, headers: [("Aviary-Key-Next", "1")])
        answer.isConnectionOpen = { isOpen }
        slots.keepIfOffered(slots.take(token: nil, now: now), in: answer, now: now)
        #expect(slots.take(token: nil, now: now).number == (isOpen ? 1 : 0))
    }

    @Test(arguments: [(900, 5), (1_000, 1)])
    func `a batch keeps all its slots unless its answers pause`(pause: Int, kept: Int) {
        let slots = KeySlots()
        var now = ContinuousClock.now
        for slot in (0..<5).map({ _ in slots.take(token: nil, now: now) }) {
            now += .milliseconds(pause)
            let answer = AviaryAnswer(status: 200, headers: [("Aviary-Key-Next", "1")])
            slots.keepIfOffered(slot, in: answer, now: now)
        }
        #expect((0..<5).count { _ in slots.take(token: nil, now: now).number == 1 } == kept)
    }

    @Test func `each write of a slot has a new nonce of 16 digits`() {
        let slot = KeySlots.Slot(token: nil, key: "k", number: 7, start: .now)
        let headers = Set((0..<200).map { _ in slot.newHeader() })
        #expect(headers.count == 200)
        #expect(headers.allSatisfy { $0.wholeMatch(of: /k 7 [0-9a-f]{16}/) != nil })
    }
}

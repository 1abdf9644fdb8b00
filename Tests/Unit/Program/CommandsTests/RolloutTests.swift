import JSON
import Testing

@testable import Commands

@Suite struct RolloutTests {
    /// A letter is a change. `>` restarts, `+` is a healthy program, and `!` a failed one.
    @Test(arguments: [
        ("+b", "a", true, "a"), ("+b>", "b", false, "a"), ("+b>+", "b", false, "b"),
        ("+b>!+", "a", false, "a"), ("+b>!+b", "a", false, "a"), ("+b>!+c", "a", true, "a"),
        ("+b>!+ab", "a", true, "a"), ("+b>c!", "a", true, "a"), ("+ba", "a", false, "a"),
        ("+bc>", "c", false, "a"), ("b>", "b", false, ""),
    ])
    func `only values that have worked stay`(
        events: String, running: String, restarts: Bool, cached: String
    ) {
        func values(_ name: Character) -> Rollout.Values {
            .init(
                state: DocumentState(document: Document(children: []), zxid: "\(name)"),
                variables: ["V": "\(name)"])
        }
        var rollout = Rollout(first: values("a"), cached: nil)
        var cache = ""
        for event in events {
            switch event {
            case ">": rollout.switchToNewest()
            case "+": cache = rollout.markRunningAsGood().zxid
            case "!": rollout.fallBack(now: .zero)
            default: cache = rollout.changed(to: values(event))?.zxid ?? cache
            }
        }
        #expect(
            (rollout.running.state.zxid, rollout.needsRestart, cache) == (running, restarts, cached)
        )
    }
}

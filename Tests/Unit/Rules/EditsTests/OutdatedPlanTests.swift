import Glibc
import JSON
import Jute
import Simulation
import Testing
import ZnodeTree

/// A plan that others have overtaken fails a guard, or has the effect that a new plan would have.
@Suite struct OutdatedPlanTests {
    @Test(arguments: [
        // An object that needs no write loses its last member.
        (
            #"{"c/d":{"a":"x"},"a":{"c":1}}"#, #"{"c/d":{},"a":{"b":{"a":{},"b":"x"}}}"#,
            Writer.document(#"{"c/d":""}"#)
        ),
        (#"{"f":{"a":1}}"#, #"{"f":{},"k":1}"#, .document(#"{"f":{"a":null}}"#)),
        (#"{"f":{"g":{"a":1}}}"#, #"{"f":{"g":{},"k":1}}"#, .remove("/app/f/g/a")),
        // A folder that gets a value of its own becomes a leaf.
        (#"{"f":{".":"v","a":1}}"#, #"{"f":{".":"w"}}"#, .remove("/app/f/a")),
    ])
    func `a patch depends on the children that it does not name`(
        start: String, patch: String, rival: Writer
    ) {
        var race = Race([.document(start)])
        let outcome = race.overtake(.document(patch), by: [rival])
        #expect(outcome == .collided)
    }

    @Test func `a patch notices that a plain znode has taken the name of an escaped one`() {
        var race = Race([#"{"c/d":1}"#, #"{"c%2Fd":2}"#, #"{"c/d":null}"#].map { .document($0) })
        let outcome = race.overtake(.document(#"{"c%2Fd":3}"#), by: [.set("/app/c%2Fd", "x")])
        #expect(outcome == .collided)
    }

    @Test func `a value and a leftover note have the effect of their order`() {
        var race = Race([.document(#"{"a":"1"}"#), .remove("/app/a")])
        let outcome = race.overtake(.document(#"{".":"x"}"#), by: [.set("/app/a", "1")])
        #expect(outcome == .ordered)
    }

    @Test(arguments: [true, false])
    func `an emptied top needs no note in its parent`(merges: Bool) {
        var race = Race([.document(#"{".":"own","f":{"a":1}}"#)])
        let writer = Writer.document(merges ? #"{"a":null}"# : "{}", at: "/app/f", merges: merges)
        let outcome = race.overtake(writer, by: [.set("/app", "")])
        #expect(outcome == .ordered)
    }

    @Test(arguments: [#"{"f":{}}"#, #"{"f":null}"#])
    func `an undo notices that a type counts again`(json: String) throws {
        var race = Race([
            .document(json, mayDelete: false), .set("/app/f", "x"), .set("/app/f", ""),
        ])
        let change = try #require(race.commits.last)
        for writer in [.set("/app/f", "y"), Writer.document(#"{"f":{"a":1}}"#)] { race.run(writer) }
        let outcome = race.overtake(.undo(change), by: [.remove("/app/f/a")])
        #expect(outcome == .collided)
    }

    @Test(arguments: [true, false])
    func `a key that returns notices that its entry has gone`(isUndo: Bool) throws {
        var race = Race([.document(#"{"a":"1"}"#)])
        let start = race.tree
        race.run(.remove("/app/a"))
        let removal = try #require(race.commits.last)
        let writer: Writer = isUndo ? .undo(removal) : .restore("/app/a", to: start, .init())
        let outcome = race.overtake(
            writer, by: [.document(#"{"a":1}"#), .document(#"{"a":null}"#)])
        #expect(outcome == .collided)
    }

    @Test(arguments: [
        #"{"f":{}}"#, #"{"f":{"b":2}}"#, #"{"f":{"b":null}}"#, #"{"f":{"k":1},"g":{"k":1}}"#,
    ])
    func `patches of different fields do not collide`(patch: String) {
        var race = Race([.document(#"{"f":{"a":1,"b":1,"c":1},"g":{"a":1}}"#)])
        let rival = Writer.document(#"{"f":{"a":2,"c":null,"d":1},"g":{"a":2},"h":1}"#)
        let outcome = race.overtake(.document(patch), by: [rival])
        #expect(outcome == .ordered)
    }

    @Test(arguments: [true, false], [true, false])
    func `two imports do not mix`(prunes: Bool, wasOvertaken: Bool) {
        let targets = [#"{"a":1,"b":0}"#, #"{"a":0,"b":1}"#].map { Race([.document($0)]).tree }
        let imports = targets.map {
            Writer.restore("/app", to: $0, .init(prunes: prunes), wasOvertaken: wasOvertaken)
        }
        var race = Race([.document(#"{"a":0,"b":0}"#)])
        let outcome = race.overtake(imports[0], by: [imports[1]])
        #expect(outcome == .collided)
    }

    @Test(arguments: [
        Writer.heartbeat("/app/f/old"), .heartbeat("/app/f/new"), .set("/app/jobs/n", "2"),
        .set("/app/jobs/new", "1"),
    ])
    func `an unrelated writer does not defeat a rollback`(rival: Writer) {
        var race = Race([.document(#"{"f":{"a":0},"jobs":{"n":1}}"#), .heartbeat("/app/f/old")])
        let start = race.tree
        race.run(.set("/app/f/a", "1"))
        let rollback = Writer.restore("/app", to: start, .init(except: ["/app/jobs"]))
        let outcome = race.overtake(rollback, by: [rival])
        #expect(outcome == .ordered)
    }

    @Test(arguments: 1...2 as ClosedRange<UInt64>)
    func `random writers have the effect of their order`(seed: UInt64) {
        check(pairs: 300, seed: seed)
    }

    @Test(.enabled(if: getenv("AVIARY_TEST_LONG") != nil, "takes minutes"))
    func `so have 100,000 pairs`() { check(pairs: 100_000, seed: 3) }

    private func check(pairs: Int, seed: UInt64) {
        var writers = RandomWriters(random: SeededGenerator(seed: seed))
        var race = Race()
        var outcomes: [Race.Outcome] = []
        while outcomes.count < pairs {
            if race.commits.count > 24 { race = Race() }
            race.run(writers.any(in: race))
            let outcome = race.overtake(writers.planned(in: race), by: writers.rivals(in: race))
            if outcome != .refused { outcomes.append(outcome) }
        }
        let faults = outcomes.compactMap { if case .wrong(let text) = $0 { text } else { nil } }
        let shortest = faults.sorted { $0.count < $1.count }.prefix(8)
        #expect(faults.count == 0, "\(shortest.joined(separator: "\n\n"))")
        for outcome in [Race.Outcome.ordered, .collided] {
            #expect(outcomes.count { $0 == outcome } > pairs / 5)
        }
    }
}

/// Small requests with few names, so that two of them often meet.
private struct RandomWriters {
    var random: SeededGenerator

    mutating func planned(in race: Race) -> Writer {
        let path: ZnodePath = pick(["/app", "/app", "/app", "/app", "/app/a", "/app/a/b"])
        switch (pick(Array(0..<16)), race.commits.suffix(4).randomElement(using: &random)) {
        case (0, let done?): return .undo(done)
        case (1, let done?):
            let rules = TreeDifference.Rules(
                replaces: pick([true, true, false]), prunes: pick([true, true, false]))
            return .restore(pick(["/app", key()]), to: done.tree, rules)
        case (12, let done?):
            let rules = TreeDifference.Rules(replaces: pick([true, false]), prunes: false)
            return .restore(
                pick(["/app", "/app", key()]), to: done.tree, rules,
                wasOvertaken: pick([true, false]))
        case (13, let done?):
            return .restore("/app", to: done.tree, .init(except: [existingKey(in: race)]))
        case (14, let done?):
            let rules = TreeDifference.Rules(except: pick([[], [key()]]))
            return .restore("/app", to: done.tree, rules, wasOvertaken: true)
        case (15, _): return .overtakenDocument(object(), at: path)
        case (2, _): return .document(object(), at: path, merges: false)
        case (3, _): return .document(object(), at: path, mayDelete: false)
        case (4...5, _): return .document(object(), at: path)
        default: return .document(patch(of: existingKey(in: race)))
        }
    }

    mutating func any(in race: Race) -> Writer {
        switch pick(Array(0..<8)) {
        case 0: .set(key(), pick(["", "1", "x"]))
        case 1...2: .remove(existingKey(in: race))
        default: planned(in: race)
        }
    }

    /// A second rival can restore what the first one has changed.
    mutating func rivals(in race: Race) -> [Writer] {
        pick([true, true, false]) ? [any(in: race)] : [planned(in: race), planned(in: race)]
    }

    private mutating func existingKey(in race: Race) -> ZnodePath {
        let keys = race.paths.filter { $0 != "/app" }
        return keys.isEmpty ? key() : pick(keys)
    }

    /// A patch that names a key, and perhaps one other field.
    private mutating func patch(of key: ZnodePath) -> String {
        var json = pick(["null", "{}", "{}", #""""#, #""1""#, object(depth: 1)])
        for path in sequence(first: key, next: \.parent).prefix(while: { $0 != "/app" }) {
            let name = String(decoding: EscapedName.key(of: Array(path.name)) ?? [], as: UTF8.self)
            let other = name == "k" ? "" : pick(["", "", "", #","k":1"#])
            json = #"{"\#(name)":\#(json)\#(other)}"#
        }
        return json
    }

    private mutating func key() -> ZnodePath {
        pick(["/app/a", "/app/b", "/app/c%2Fd", "/app/a/a", "/app/a/b", "/app/c%2Fd/a"])
    }

    private mutating func object(depth: Int = 0) -> String {
        let names = ["a", "a", "a", "a", "b", "b", "c/d", "c/d", "c%2Fd", "."]
        let leaves = ["null", "null", "{}", "{}", #""""#, "1", #""1""#, #""x""#]
        let chosen = Set((0..<pick([1, 1, 2])).map { _ in pick(names) }).sorted()
        let members = chosen.map { name in
            let isFolder = depth < 2 && pick(Array(0..<depth + 2)) == 0
            return #""\#(name)":"# + (isFolder ? object(depth: depth + 1) : pick(leaves))
        }
        return "{\(members.joined(separator: ","))}"
    }

    private mutating func pick<Value>(_ values: [Value]) -> Value {
        values[Int.random(in: values.indices, using: &random)]
    }
}

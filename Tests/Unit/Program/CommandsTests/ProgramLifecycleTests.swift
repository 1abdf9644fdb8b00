import JSON
import Simulation
import Testing

@testable import Commands

@Suite struct ProgramLifecycleTests {
    @Test(arguments: [(false, 0), (true, 0), (true, 90)], [nil, Duration.seconds(60)])
    func `five instances restart one at a time, through crashes and bad values`(
        program: (hasCheck: Bool, maxStartTime: Int), probation: Duration?
    ) {
        let (hasCheck, maxStartTime) = program
        let kinds =
            ["good", "exits"] + (hasCheck ? ["hangs"] : []) + (probation == nil ? [] : ["late"])
        var fallbacks = 0
        for seed in UInt64(1)...100 {
            let fleet = Fleet(
                seed: seed, hasCheck: hasCheck, probation: probation, maxStartTime: maxStartTime)
            func draw(_ count: Int) -> Int { .random(in: 0..<count, using: &fleet.random) }
            for _ in 0..<12 {
                if draw(4) == 0 {
                    fleet.crash(draw(5))
                } else {
                    fleet.write("\(kinds[draw(kinds.count)]) \(draw(3))")
                }
                fleet.pass(seconds: draw((probation == nil ? 40 : 120) + 2 * maxStartTime))
            }
            fleet.write("good end")
            fleet.pass(seconds: 600 + 10 * maxStartTime)
            #expect(fleet.instances.values.count { $0.value == fleet.stored } == 5, "seed \(seed)")
            #expect(
                Set(fleet.caches.values) == [fleet.stored] && fleet.queue.isEmpty, "seed \(seed)")
            fallbacks += fleet.reports.count { $0.contains("are not used") }
        }
        #expect(fallbacks > 100)
    }

    /// The numbers are the seconds at which a check passes. A negative one is a failure.
    @Test(arguments: [
        ([0, 2], 8), ([10, 12], 18), ([0, 50], 56), ([0, 2, -7, 30, 32], 38), ([70, 72], 78),
        ([], 8),
    ])
    func `the probation counts while the program serves`(checks: [Int], lastsAt: Int) {
        let terms = ProgramLifecycle.Terms(
            isRolling: true, hasCheck: !checks.isEmpty, provingTime: .seconds(2),
            checkDeadline: .seconds(60), grace: .seconds(10), probation: .seconds(8))
        let state = DocumentState(document: Document(children: []), zxid: "a")
        var life = ProgramLifecycle(
            terms, Rollout(first: .init(state: state, variables: [:]), cached: nil))
        let cachedAt = (0...100).first { second in
            var events: [ProgramLifecycle.Event] = [second == 0 ? .begin : .tick]
            if checks.contains(second) { events.append(.checkPassed(process: 1)) }
            if second > 0, checks.contains(-second) { events.append(.checkFailed(process: 1)) }
            return events.flatMap { life.step($0, now: .seconds(second)) }.contains {
                if case .cache = $0 { true } else { false }
            }
        }
        #expect(cachedAt == lastsAt)
    }

    @Test(arguments: UInt64(1)...5)
    func `the holder is not named during a slow start and its probation`(seed: UInt64) {
        let fleet = Fleet(seed: seed, hasCheck: true, probation: .seconds(60), maxStartTime: 300)
        fleet.write("good new")
        for _ in 0..<400 where !fleet.caches.values.contains(fleet.stored) {
            fleet.pass(seconds: 1)
        }
        #expect(fleet.caches.values.contains(fleet.stored) && !fleet.reports.contains("holder"))
    }

    @Test(arguments: UInt64(1)...5)
    func `only the first instance makes the others wait for its probation`(seed: UInt64) {
        let fleet = Fleet(seed: seed, hasCheck: true, probation: .seconds(60))
        fleet.write("good new")
        fleet.pass(seconds: 60)
        #expect(fleet.instances.values.count { $0.value == fleet.stored } == 1)
        #expect(Set(fleet.caches.values) == ["good"])
        fleet.pass(seconds: 90)
        #expect(fleet.instances.values.allSatisfy { $0.value == fleet.stored })
    }

    @Test(arguments: UInt64(1)...5, 1...5)
    func `a passing failure is tried again three times`(seed: UInt64, failures: Int) {
        let fleet = Fleet(seed: seed, hasCheck: true, probation: .seconds(60))
        fleet.passingFailures[0] = failures
        fleet.write("good new")
        fleet.pass(seconds: 9_000)
        #expect(fleet.reports.count { $0.contains("tries them again") } == min(failures, 3))
        #expect(fleet.instances[0]?.value == (failures <= 3 ? "good new" : "good"))
        #expect(fleet.instances[0]?.mark.refused == (failures <= 3 ? nil : "good new"))
    }

    @Test(arguments: UInt64(1)...5)
    func `a wrong value right after a rollout leads back to that rollout`(seed: UInt64) {
        let fleet = Fleet(seed: seed, hasCheck: false, probation: .seconds(60))
        fleet.write("good new")
        for _ in 0..<300 where fleet.instances.values.contains(where: { $0.value != fleet.stored })
        { fleet.pass(seconds: 1) }
        fleet.write("exits")
        fleet.pass(seconds: 900)
        #expect(fleet.instances.values.allSatisfy { $0.value == "good new" })
    }

    @Test(arguments: UInt64(1)...5)
    func `a change before the first check stops no serving program without the lock`(seed: UInt64) {
        let fleet = Fleet(seed: seed, hasCheck: true, age: 0)
        for instance in fleet.instances.values { instance.hasServed = true }
        fleet.write("good new")
        fleet.pass(seconds: 200)
        #expect(fleet.instances.values.allSatisfy { $0.value == "good new" })
    }

    @Test func `a value that lasts nowhere is tried once by each instance`() {
        let fleet = Fleet(seed: 1, hasCheck: false, probation: .seconds(60))
        fleet.write("late")
        fleet.pass(seconds: 9_000)
        #expect(fleet.instances.values.allSatisfy { $0.starts == 3 && $0.mark.refused == "late" })
    }

    /// A letter is a change, and a digit ends the process with this status. `.` waits for the next
    /// deadline, `L` grants the lock, and `^` is the user's signal. The result is the last step's.
    @Test(arguments: [
        (false, "0", "cache exit"), (false, "1", "exit"), (false, "b", "report terminate"),
        (false, "b.", "kill"), (false, "b0", "start"), (false, "b00", "exit"),
        (false, "b01", "report exit"), (true, ".bL0.1", "report exit"), (true, ".b.", "nameHolder"),
        (false, "^b", ""), (false, "^0", "exit"), (false, "b^.", "kill"),
        (true, "1", "exit"), (true, "b.", "cache acquireLock"),
        (true, ".baL", "releaseLock"), (true, ".b1", "exit"), (true, ".bL00", "report start"),
        (true, ".bL011", "report"), (true, ".bL011.", "start"), (true, ".bL011^", "exit"),
        (true, ".bL01.", "cache releaseLock"),
    ])
    func `each event has its actions`(isRolling: Bool, events: String, expected: String) throws {
        func values(_ name: Character) -> Rollout.Values {
            .init(
                state: DocumentState(document: Document(children: []), zxid: "\(name)"),
                variables: ["V": "\(name)"])
        }
        let terms = ProgramLifecycle.Terms(
            isRolling: isRolling, hasCheck: false, provingTime: .seconds(5),
            checkDeadline: .seconds(60), grace: .seconds(10))
        var life = ProgramLifecycle(terms, Rollout(first: values("a"), cached: nil))
        var now = Duration.zero
        var actions = life.step(.begin, now: now)
        for letter in events {
            if letter == "." { now = try #require(life.nextDeadline) }
            let event: ProgramLifecycle.Event =
                switch letter {
                case ".": .tick
                case "L": .lockAcquired
                case "^": .askedToEnd
                case "0": .processEnded(status: 0)
                case "1": .processEnded(status: 1)
                default: .changed(values(letter))
                }
            actions = life.step(event, now: now)
        }
        #expect(
            actions.map { "\($0)".prefix(while: \.isLetter) }.joined(separator: " ") == expected)
    }
}

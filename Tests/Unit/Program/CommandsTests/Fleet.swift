import JSON
import Simulation
import Testing

@testable import Commands

/// Five instances of `exec --rolling` around one lock, in virtual time. A value's first word says what
/// the program does with it: "good", "exits", "hangs", or "late", which exits when it has served
/// for 10 s or more.
final class Fleet {
    /// One `aviary exec`, from its start to its end.
    final class Instance {
        let machine: Int
        var life: ProgramLifecycle
        /// The value of the running process; nil if none runs.
        var value: String?
        var starts = 0
        /// When the present process begins to pass its check.
        var readyAt = Duration.zero
        var mark = InstanceMark()
        var timer: Duration?
        /// Whether the present process is healthy, or was when it was stopped.
        var hasServed = false

        init(_ machine: Int, _ life: ProgramLifecycle) {
            self.machine = machine
            self.life = life
        }
    }

    /// How often each machine will still fail with the stored value, although it is good.
    var passingFailures: [Int: Int] = [:]
    var random: SeededGenerator
    private let terms: ProgramLifecycle.Terms
    /// The longest time from a start to the first answer, in seconds.
    private let maxStartTime: Int
    private(set) var now = Duration.zero
    private var agenda: [(time: Duration, work: () -> Void)] = []
    private(set) var instances: [Int: Instance] = [:]
    private(set) var caches: [Int: String] = [:]
    /// The machines that have asked for the lock. The first one holds it.
    private(set) var queue: [Int] = []
    /// The machines whose healthy program was stopped, and has not come back yet.
    private var restarting: Set<Int> = []
    private(set) var stored = "good"
    private(set) var reports: [String] = []

    init(
        seed: UInt64, hasCheck: Bool, probation: Duration? = nil, maxStartTime: Int = 0,
        age: Int = 100
    ) {
        self.maxStartTime = maxStartTime
        random = SeededGenerator(seed: seed)
        terms = .init(
            isRolling: true, hasCheck: hasCheck, provingTime: .seconds(hasCheck ? 2 : 5),
            checkDeadline: .seconds(20 + maxStartTime), grace: .seconds(10), probation: probation)
        for machine in 0..<5 { boot(machine) }
        pass(seconds: age + maxStartTime)
    }

    func pass(seconds: Int) {
        let end = now + .seconds(seconds)
        while let next = agenda.first, next.time <= end {
            now = next.time
            agenda.removeFirst().work()
        }
        now = end
    }

    func write(_ value: String) {
        stored = value
        for machine in 0..<5 {
            after(0...500) { [self] in
                if let instance = instances[machine] { tell(instance, .changed(values(stored))) }
            }
        }
    }

    /// Ends an instance. Its supervisor starts it again.
    func crash(_ machine: Int) {
        guard instances.removeValue(forKey: machine) != nil else { return }
        restarting.remove(machine)
        release(machine)
        after(100...5_000) { self.boot(machine) }
    }

    private func values(_ value: String) -> Rollout.Values {
        .init(
            state: DocumentState(document: Document(Array(value.utf8)), zxid: value),
            variables: ["V": value])
    }

    private func at(_ time: Duration, _ work: @escaping () -> Void) {
        agenda.insert((time, work), at: agenda.firstIndex { $0.time > time } ?? agenda.count)
    }

    private func after(_ milliseconds: ClosedRange<Int>, _ work: @escaping () -> Void) {
        at(now + .milliseconds(Int.random(in: milliseconds, using: &random)), work)
    }

    private func boot(_ machine: Int) {
        let rollout = Rollout(first: values(stored), cached: caches[machine].map(values))
        let instance = Instance(machine, ProgramLifecycle(terms, rollout))
        instances[machine] = instance
        tell(instance, .begin)
    }

    private func tell(_ instance: Instance, _ event: ProgramLifecycle.Event) {
        guard instances[instance.machine] === instance else { return }
        for action in instance.life.step(event, now: now) { perform(action, instance) }
        guard let deadline = instance.life.nextDeadline, deadline != instance.timer else { return }
        #expect(deadline > now)
        instance.timer = deadline
        at(deadline) { self.tell(instance, .tick) }
    }

    private func perform(_ action: ProgramLifecycle.Action, _ instance: Instance) {
        let machine = instance.machine
        switch action {
        case .start(let values): start(instance, with: values.state.zxid)
        case .check(let process):
            // The result may arrive after the process has ended.
            if instance.value?.hasPrefix("hangs") == false {
                at(max(now, instance.readyAt)) { [self] in
                    after(1...3_000) { self.tell(instance, .checkPassed(process: process)) }
                }
            }
        case .watch: break
        case .nameHolder: reports.append("holder")
        case .publish(let mark):
            #expect(mark.lasted?.hasPrefix("good") != false)
            instance.mark = mark
            after(1...500, spreadMarks)
        case .terminate:
            if instance.hasServed {
                #expect(
                    queue.first == machine && restarting.isSubset(of: [machine]),
                    "one restarts at a time")
                restarting.insert(machine)
            }
            let ignoresSignal = Int.random(in: 0..<5, using: &random) == 0
            if !ignoresSignal { end(instance, after: 1...2_000) }
        case .kill: end(instance, after: 1...10)
        case .acquireLock:
            #expect(!queue.contains(machine))
            instance.hasServed = true
            queue.append(machine)
            if queue.count == 1 { grantLock() }
        case .releaseLock:
            #expect(queue.first == machine)
            #expect(
                instance.value?.hasPrefix("late") != true,
                "a late failure stops one instance at a time")
            instance.hasServed = instance.value?.hasPrefix("good") == true
            if instance.hasServed { restarting.remove(machine) }
            release(machine)
        case .cache(let state):
            #expect(state.zxid.hasPrefix("good"), "only values that have worked are cached")
            if let probation = terms.probation, caches[machine] != state.zxid {
                #expect(now - instance.readyAt >= probation, "a start is no part of the probation")
            }
            caches[machine] = state.zxid
        case .report(let report): reports.append(report.text(program: "server", path: "/app"))
        case .exit:
            Issue.record("an instance with good values has given up")
            crash(machine)
        }
    }

    private func start(_ instance: Instance, with value: String) {
        #expect(instance.value == nil, "at most one process runs")
        instance.value = value
        instance.starts += 1
        instance.hasServed = false
        if value.hasPrefix("exits") { end(instance, after: 1...1_900) }
        let startTime =
            maxStartTime == 0 ? 0 : Int.random(in: 0...maxStartTime * 1_000, using: &random)
        instance.readyAt = now + .milliseconds(startTime)
        if value.hasPrefix("late") { end(instance, after: startTime + 10_000...startTime + 55_000) }
        if value == stored, let failures = passingFailures[instance.machine], failures > 0 {
            passingFailures[instance.machine] = failures - 1
            end(instance, after: 10_000...10_000)
        }
    }

    private func end(_ instance: Instance, after milliseconds: ClosedRange<Int>) {
        after(milliseconds) { [starts = instance.starts] in
            guard instance.starts == starts, instance.value.take() != nil else { return }
            self.tell(instance, .processEnded(status: 1))
        }
    }

    private func spreadMarks() {
        for (machine, instance) in instances.sorted(by: { $0.key < $1.key }) {
            let hasLasted = instances.contains { $0 != machine && $1.mark.lasted == stored }
            tell(instance, .lastedElsewhere(hasLasted ? values(stored).state.document : nil))
        }
    }

    private func release(_ machine: Int) {
        let wasHolder = queue.first == machine
        queue.removeAll { $0 == machine }
        if wasHolder { grantLock() }
    }

    private func grantLock() {
        guard let holder = queue.first.flatMap({ instances[$0] }) else { return }
        after(1...200) { self.tell(holder, .lockAcquired) }
    }
}

import AviaryKit
import Simulation
import Synchronization

/// Draws a client, its calls and their incidents from a seed, and checks the client's promises.
package struct CallTrial: Sendable {
    package struct Outcome: Sendable {
        /// The first promise that was broken.
        package let broken: String?
        /// How the writes have ended: `ok`, `slot-lost`, or the outcome of an error.
        package let endings: Set<String>
        package let trace: [String]
    }

    private final class Dice: Sendable {
        let generator: Mutex<SeededGenerator>
        /// Whether the incidents are over.
        let isCalm: Atomic<Bool> = Atomic(false)

        init(seed: UInt64) { generator = Mutex(SeededGenerator(seed: seed)) }

        func pick<Choice: Sendable>(_ choices: [Choice]) -> Choice {
            choices[generator.withLock { Int.random(in: choices.indices, using: &$0) }]
        }
    }

    private let seed: UInt64
    private let keepsTrace: Bool

    package init(seed: UInt64, keepsTrace: Bool = false) {
        self.seed = seed
        self.keepsTrace = keepsTrace
    }

    package func run() async -> Outcome {
        let dice = Dice(seed: seed)
        let retention: Duration = .seconds(dice.pick([4, 60, 600]))
        let timeout: Duration? = dice.pick([nil, 0, 1, 3, 10, 45, 400]).map { .seconds($0) }
        // A run has few kinds of incidents, so that these often meet.
        let faults = (0..<dice.pick([2, 3, 6])).map { _ in dice.pick(Incident.allCases) } + [.lost]
        let changes: [Incident] = dice.pick([
            [], [], [.replaced, .translated], [.replaced, .usurped],
        ])
        let incidents = faults + changes + Array(repeating: .node, count: dice.pick([1, 3, 12]))
        let world = VirtualWorld(
            retention: retention, keepsTrace: keepsTrace, changesMembers: !changes.isEmpty
        ) { _, _ in
            dice.isCalm.load(ordering: .relaxed) ? .node : dice.pick(incidents)
        }
        let hosts = dice.pick([["a"], ["a", "b"], ["a", "b", "c"]])
        let ordered = world.client(hosts: hosts, timeout: timeout)
        let client = dice.pick([ordered, ordered.withRandomNodeOrder()])
        var calls: [RecordedCall] = []
        for _ in 0..<6 {
            let kind = dice.pick([.create, dice.pick(CallKind.allCases)])
            calls.append(await world.call(kind, on: client))
            world.advance(by: .milliseconds(dice.pick([0, 0, 300, 1_500])))
        }
        // Late copies arrive.
        world.advance(by: retention)
        let promises = CallPromises(calls: calls, applied: world.applied, timeout: timeout)
        var broken = promises.firstBroken
        if let members = world.members {
            dice.isCalm.store(true, ordering: .relaxed)
            let lastCall = await world.call(.get, on: client)
            broken =
                broken
                ?? MemberPromises(
                    configured: hosts, calls: calls, lastCall: lastCall, members: members
                ).firstBroken
        }
        return Outcome(
            broken: broken, endings: Set(calls.compactMap(\.endingOfWrite)),
            trace: world.trace)
    }
}

extension RecordedCall {
    fileprivate var endingOfWrite: String? {
        guard kind.hasKey else { return nil }
        guard case .failure(let error) = result else { return "ok" }
        return error.knownCode == .slotLost ? error.code : error.outcome.rawValue
    }
}

import Jute
import Testing
import Zab

@testable import Monitoring

@Suite struct ReplicationLagTests {
    /// Members that poll each other once a second. Member 1 leads.
    private struct Ensemble {
        let quorum: QuorumVerifier
        var applied: [PeerID: UInt32]
        /// These members do not answer polls.
        var silent: Set<PeerID> = []
        var hasLeader = true
        private(set) var lags: [PeerID: ReplicationLag] = [:]
        private var reports: [PeerID: ReplicationLag.Progress] = [:]
        private var now = ContinuousClock.now

        init(voters: Int, observers: Int = 0) {
            quorum = .majority(voters: Set((1...voters).map(PeerID.init)))
            applied = Dictionary(
                uniqueKeysWithValues: (1...voters + observers).map { (PeerID($0), 0) })
        }

        var leftBehind: Set<PeerID> { Set(lags.filter(\.value.isLeftBehind).keys) }

        mutating func second() {
            now += .seconds(1)
            for (id, counter) in applied where !silent.contains(id) {
                reports[id] = .init(applied: Zxid(epoch: 1, counter: counter), reportedAt: now)
            }
            for (id, counter) in applied {
                lags[id, default: ReplicationLag()].update(
                    applied: Zxid(epoch: 1, counter: counter),
                    leader: id != 1 && hasLeader ? 1 : nil,
                    others: reports.filter { $0.key != id }, quorum: quorum, now: now)
            }
        }

        /// All members except `stuck` apply one write a second.
        mutating func write(seconds: Int, stuck: Set<PeerID>) {
            for _ in 0..<seconds {
                let next = (applied.values.max() ?? 0) + 1
                for id in applied.keys where !stuck.contains(id) { applied[id] = next }
                second()
            }
        }
    }

    @Test(
        arguments: [
            (3, 0, [3], 3, []), (3, 0, [3], 4, [3]), (3, 0, [3], 1_000, [3]),
            (5, 0, [4, 5], 4, [4, 5]), (3, 1, [4], 4, [4]), (1, 1, [2], 4, [2]),
            // All disks are slow, or the ensemble is overloaded.
            (3, 0, [1, 2, 3], 60, []),
            // The followers have acknowledged, but only the leader has applied.
            (3, 0, [2, 3], 60, []), (5, 0, [3, 4, 5], 60, []), (2, 0, [2], 60, []),
            // An observer cannot replace a voter.
            (3, 2, [2, 3], 60, []),
        ] as [(Int, Int, Set<PeerID>, Int, Set<PeerID>)])
    func `a member is left behind when a quorum has gone on without it`(
        voters: Int, observers: Int, stuck: Set<PeerID>, seconds: Int, leftBehind: Set<PeerID>
    ) {
        var ensemble = Ensemble(voters: voters, observers: observers)
        ensemble.write(seconds: seconds, stuck: stuck)
        #expect(ensemble.leftBehind == leftBehind)
    }

    @Test func `the lag is the age of the oldest missing write`() {
        var ensemble = Ensemble(voters: 3)
        ensemble.write(seconds: 1_001, stuck: [3])
        #expect(ensemble.lags[3]?.lag == .seconds(1_000) && ensemble.lags[2]?.lag == .zero)
        ensemble.write(seconds: 1, stuck: [])
        #expect(ensemble.lags[3]?.lag == .zero && ensemble.leftBehind == [])
    }

    @Test func `a member that the quorum needs is ready, however far behind`() {
        var ensemble = Ensemble(voters: 3)
        ensemble.write(seconds: 20, stuck: [3])
        ensemble.silent = [2]
        ensemble.write(seconds: 3, stuck: [1, 2, 3])
        #expect(ensemble.leftBehind == [] && ensemble.lags[3]?.lag == .seconds(22))
    }

    @Test func `a slow link from the leader does not hide the lag`() {
        var ensemble = Ensemble(voters: 3)
        ensemble.silent = [1]
        ensemble.write(seconds: 4, stuck: [3])
        #expect(ensemble.leftBehind == [3])
        ensemble.hasLeader = false
        ensemble.second()
        #expect(ensemble.leftBehind == [] && ensemble.lags[3]?.lag == .seconds(4))
    }

    @Test func `a member with slow syncs does not become ready after each sync`() {
        var ensemble = Ensemble(voters: 3)
        ensemble.write(seconds: 4, stuck: [3])
        for _ in 0..<10 {
            let synced = ensemble.applied[1, default: 0] - 1
            ensemble.write(seconds: 1, stuck: [3])
            ensemble.applied[3] = synced
            ensemble.write(seconds: 1, stuck: [3])
            #expect(ensemble.leftBehind == [3])
        }
    }

    @Test func `writes that the others have lost do not count`() {
        var ensemble = Ensemble(voters: 3)
        ensemble.write(seconds: 9, stuck: [3])
        ensemble.applied = [1: 0, 2: 0, 3: 0]
        ensemble.second()
        #expect(ensemble.lags.values.allSatisfy { $0.lag == .zero })
    }

    @Test(arguments: [3, 4, 5, 7])
    func `members that lag in turn always leave a ready majority`(voters: Int) {
        var ensemble = Ensemble(voters: voters)
        var seed: UInt64 = 99
        var wasAnyBehind = false
        for _ in 0..<300 {
            seed = seed &* 6_364_136_223_846_793_005 &+ 1
            let stuck = Set((2...voters).filter { seed >> (32 + $0) & 1 == 1 }.map(PeerID.init))
            for _ in 0...seed >> 61 {
                ensemble.write(seconds: 1, stuck: stuck)
                #expect(
                    ensemble.quorum.isQuorum(
                        ensemble.quorum.voters.subtracting(ensemble.leftBehind)))
                wasAnyBehind = wasAnyBehind || !ensemble.leftBehind.isEmpty
            }
        }
        #expect(wasAnyBehind)
    }
}

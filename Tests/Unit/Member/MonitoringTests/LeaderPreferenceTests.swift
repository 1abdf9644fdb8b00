import Jute
import NodeCore
import Testing
import Zab

@testable import Monitoring

@Suite struct LeaderPreferenceTests {
    private static let minute: Milliseconds = 60_000

    private func report(_ id: PeerID, _ members: String) throws -> PeerReport {
        let text = """
            {"id":\(id),"role":"follower","phase":"broadcast","zxid":"0000000100000001",\
            "synchronized":true,"version":"1",\(members)}
            """
        return try #require(PeerReport(Array(text.utf8), of: id))
    }

    private static let marked = #""setUp":{"faults":[],"preferredLeader":true}"#

    @Test(
        arguments: [
            (#""alarms":[],\#(marked)"#, true),
            (#""alarms":["backup-failed"],\#(marked)"#, true),
            (#""alarms":[],"setUp":{"faults":[]}"#, false),
            (#""alarms":["slow-disk"],\#(marked)"#, false),
            (#""alarms":["no-space"],\#(marked)"#, false),
            (#""alarms":[],"behind":true,\#(marked)"#, false),
            (#""alarms":[],"peers":[{"id":3,"up":false,"failure":"cut"}],\#(marked)"#, false),
            // The leader does not reach member 4 either.
            (#""alarms":[],"peers":[{"id":4,"up":false,"failure":"gone"}],\#(marked)"#, true),
        ] as [(String, Bool)])
    func `only a marked and healthy follower is a candidate`(members: String, counts: Bool) throws {
        let reports =
            [2: try report(2, members), 5: try report(5, #""alarms":[],\#(Self.marked)"#)]
            as [PeerID: PeerReport]
        #expect(LeaderPreference.candidates(in: reports, followers: [2, 3]) == (counts ? [2] : []))
    }

    @Test func `the minute begins again after a break, and in a new epoch`() {
        var preference = LeaderPreference()
        func successor(_ candidates: Set<PeerID>, epoch: Epoch, second: Milliseconds) -> PeerID? {
            preference.successor(
                among: candidates, epoch: epoch, failures: LeaderFailures(), now: 1_000 * second)
        }
        #expect(successor([2, 3], epoch: 1, second: 0) == nil)
        #expect(successor([3], epoch: 1, second: 59) == nil)
        #expect(successor([2, 3], epoch: 1, second: 60) == 3)
        #expect(successor([2, 3], epoch: 3, second: 200) == nil)
        #expect(successor([2, 3], epoch: 3, second: 260) == 2)
    }

    /// The minutes at which member 1 hands over to member 2, which leads for `term` and comes back
    /// at once.
    private func moves(term: Milliseconds?, stopsCleanly: Bool = false) -> [Milliseconds] {
        var preference = LeaderPreference()
        var failures = LeaderFailures()
        var moves: [Milliseconds] = []
        var now: Milliseconds = 0
        while now < 600 * Self.minute {
            now += 1_000
            let epoch = Epoch(moves.count)
            guard preference.successor(among: [2], epoch: epoch, failures: failures, now: now) == 2
            else { continue }
            moves.append(now / Self.minute)
            failures.noteHandover(to: 2)
            if let term {
                failures.noteEstablished(2, now: now)
                now += term * Self.minute
            }
            if stopsCleanly { failures.noteHandover(to: 1) }
            failures.noteEstablished(1, now: now)
        }
        return moves
    }

    /// Nil stands for a member that never takes over.
    @Test(arguments: [nil, 0, 1, 5, 20, 27, 29, 45, 58, 61] as [Milliseconds?])
    func `a member that keeps failing causes at most five moves in an hour`(term: Milliseconds?) {
        let moves = moves(term: term)
        #expect(moves.count > 6 && moves[1] - moves[0] == 1 + (term ?? 0))
        #expect(zip(moves, moves.dropFirst(5)).allSatisfy { $1 - $0 > 60 })
    }

    @Test func `a clean stop is no failure`() {
        #expect(moves(term: 1, stopsCleanly: true).prefix(6) == [1, 3, 5, 7, 9, 11])
    }

    @Test func `a leader that is elected again has not failed, and failures are forgotten`() {
        var failures = LeaderFailures()
        for leader: PeerID in [2, 2, 1, 2, 3] { failures.noteEstablished(leader, now: 0) }
        #expect([1, 2, 3].map { failures.count(of: $0, now: 59 * Self.minute) } == [1, 2, 0])
        #expect(failures.count(of: 2, now: 60 * Self.minute) == 0)
    }

    @Test func `a move to an unmarked voter is taken back`() {
        let view = FindingTests().view { $0.setUp?.isPreferredLeader = true }
        #expect(view.preferredVoters(over: 1) == [3] && view.preferredVoters(over: 3) == [])
    }

    @Test func `a move to ZooKeeper stays`() {
        var view = FindingTests().view { $0.setUp?.isPreferredLeader = true }
        view.members[1].setUp = nil
        #expect(view.preferredVoters(over: 2) == [])
    }
}

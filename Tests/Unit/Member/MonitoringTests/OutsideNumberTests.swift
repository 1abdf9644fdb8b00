import Basics
import JSON
import Jute
import Simulation
import Testing
import Zab

@testable import Monitoring

/// No number from a file, another member or the clock may trap. A trap ends the process, and the last
/// test that has started names the seed.
@Suite struct OutsideNumberTests {
    static let seeds = (0..<40).map { testSeed &* 1_000 &+ $0 }

    @Test(arguments: seeds)
    func `a timeline takes any file, answer, mark and clock`(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var nodes = [Watcher(1), Watcher(2), Watcher(3)]
        let roles = [
            "leader follower follower", "follower leader down", "down follower leader",
            "looking down down", "follower down leader", "held follower leader",
        ]
        for _ in 0..<60 {
            var node = nodes.remove(at: .random(in: 0..<3, using: &random))
            switch Int.random(in: 0..<8, using: &random) {
            case 0:
                node.now = random.wrongClock(near: random.oneIn(2) ? node.now : Watcher.start)
            case 1, 2:
                let file = try node.whole.distorted(using: &random)
                let lastWrite = random.oneIn(2) ? random.extreme(near: node.now) : nil
                node.now = random.wrongClock(near: node.now)
                node.timeline =
                    Timeline(saved: file, of: node.id, lastWrite: lastWrite, startedAt: node.now)
                    ?? Timeline(of: node.id)
            case 3:
                let answer = try nodes[0].whole.distorted(using: &random)
                _ = node.timeline.merge(answer, at: node.now)
            case 4:
                node.timeline.record(
                    ChangeMark.Kind.allCases.map {
                        ChangeMark(
                            kind: $0, time: random.extreme(near: node.now),
                            zxid: Zxid(rawValue: random.extreme(near: 1 << 32)))
                    })
            default:
                let second = (node.now - Watcher.start) / 1_000 + .random(in: 1...7, using: &random)
                node.see(try #require(roles.randomElement(using: &random)), until: second)
            }
            let (since, until) = (random.extreme(near: node.now), random.extreme(near: node.now))
            let shown = JSONWriter.object {
                node.timeline.write(to: &$0, now: node.now, since: since, until: until)
            }
            #expect(try JSONParser.parse(shown)["now"]?.integer == node.now)
            nodes.append(node)
        }
    }

    @Test(arguments: seeds)
    func `a clock that is far wrong for a while costs nothing of the past`(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let start: Int64 = 1_800_000_000_000
        var member = ClusterMember(id: 1, isVoter: true)
        (member.role, member.isUp) = ("leader", true)
        let view = ClusterView(
            epoch: 1, leader: 1, zxid: .zero, members: [member], quorum: .majority(voters: [1]),
            alarms: [], recovery: NodeHealth(state: .healthy))
        var recorder = TimelineRecorder(of: 1, file: nil, lastWrite: nil, startedAt: start)
        var (elapsed, startedAfter, error): (Int64, Int64, Int64) = (0, 0, 0)
        func run() {
            for _ in 0..<20 {
                elapsed += 250
                recorder.record(
                    view, at: start + elapsed + error, uptime: .milliseconds(elapsed - startedAfter)
                )
            }
        }
        run()
        recorder.timeline.record([ChangeMark(kind: .undo, time: start + elapsed, zxid: .zero)])
        for remaining in (0...Int.random(in: 1...4, using: &random)).reversed() {
            let file = try JSONParser.parse(recorder.file(now: start + elapsed + error))
            repeat {
                error = random.wrongClock(near: start) - start
            } while abs(error) < 2 * 86_400_000
            if remaining == 0 { error = 0 }
            if random.oneIn(2) {
                startedAfter = elapsed
                recorder = TimelineRecorder(
                    of: 1, file: file, lastWrite: nil, startedAt: start + elapsed + error)
            }
            run()
        }
        let kept = try JSONParser.parse(recorder.file(now: start + elapsed))
        #expect(kept["changes"]?.array?.count == 1 && kept["earlier"] == nil)
        #expect(
            kept["lanes"]?.array?.first?["spans"]?.array?.first?["from"] == .integer(start + 1_500))
    }

    private static let report = """
        {"id":2,"role":"leader","phase":"broadcast","zxid":"0000000100000009","synchronized":true,\
        "epoch":1,"lagMs":5,"behind":true,"version":"1","alarms":["held"],"time":10000000,\
        "digests":{"0000000100000001":"ff"},"disk":{"totalBytes":9000,"freeBytes":1},\
        "history":{"oldest":"0000000000000000","fetch":{"from":3,"bytes":7},"waitsFor":3},\
        "traffic":{"readsPerSecond":1,"writesPerSecond":1,"failedReadsPerSecond":1,\
        "failedWritesPerSecond":1,"p50Us":1,"p99Us":2,"waiting":1},\
        "process":{"cpuPercent":1,"memoryBytes":1,"uptimeMs":1,"backupAgeMs":1,"statesReceived":1},\
        "wouldLose":{"transactions":1,"writes":1,"lastWrite":10000000},\
        "setUp":{"faults":[],"certificateEnd":10000000,"authorityEnd":10000000,\
        "clientNotices":[{"kind":"token-expires","name":"a","daysLeft":1}]},\
        "learners":[{"id":1,"active":true,"acknowledged":"0000000100000008"}],\
        "peers":[{"id":1,"up":true,"lastContactMs":5,"hears":[{"id":2,"lastContactMs":5}]}]}
        """

    @Test(arguments: seeds)
    func `the status and the timeline take any report`(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let usual = try JSONParser.parse(Array(Self.report.utf8))
        var timeline = Timeline(of: 1)
        var now = Watcher.start
        var accepted = 0
        for _ in 0..<50 {
            now = random.oneIn(20) ? random.wrongClock(near: now) : now + 250
            var members = (1...3).map { ClusterMember(id: $0, isVoter: true) }
            for index in members.indices {
                let body = try usual.distorted(using: &random).encoded
                guard let told = PeerReport(body, of: 2) else { continue }
                accepted += 1
                members[index].fill(from: told, age: .zero, maxSilence: .seconds(4))
                members[index].isUp = true
                // The failure detector and the check of the clocks calculate with these.
                for time in [told.time, told.lag, told.peers[1]?.lastContact].compactMap(\.self) {
                    #expect((time - .milliseconds(now)).milliseconds + now == time.milliseconds)
                }
            }
            var view = ClusterView(
                epoch: 1, leader: random.oneIn(4) ? nil : 2, zxid: .zero, members: members,
                quorum: .majority(voters: [1, 2, 3]), alarms: [],
                recovery: NodeHealth(state: .healthy))
            view.catchUp(with: 1, acknowledged: [3: Zxid(rawValue: random.extreme(near: 1 << 32))])
            view.findings = view.collectFindings(now: now, expectsBackups: true)
            let status = ClusterState(view, time: .now).body(forAdministrator: true).json
            #expect(try JSONParser.parse(status)["members"]?.array?.count == 3)
            timeline.record(view, at: now)
            _ = JSONWriter.object { timeline.write(to: &$0, now: now) }
        }
        #expect(accepted > 0)
    }
}

extension JSONValue {
    fileprivate var encoded: [UInt8] {
        var json = JSONWriter()
        write(to: &json)
        return json.bytes
    }

    /// Often the value itself. Otherwise some or all of its numbers and zxids are extreme, and its lists
    /// are disordered.
    fileprivate func distorted(using random: inout SeededGenerator) throws -> JSONValue {
        guard let rate = [nil, 2, 5, 30].randomElement(using: &random) ?? nil else { return self }
        return try JSONParser.parse(Array(text(distortingOneIn: rate, &random).utf8))
    }

    private func text(distortingOneIn rate: Int, _ random: inout SeededGenerator) -> String {
        switch self {
        case .integer(let number) where random.oneIn(rate):
            return "\(random.extreme(near: number))"
        case .string where text.flatMap({ Zxid(parsing: $0) }) != nil && random.oneIn(rate):
            return "\"\(Zxid(rawValue: random.extreme(near: 1 << 32)))\""
        case .array(let items):
            let order = random.oneIn(rate) ? (items + items).shuffled(using: &random) : items
            return "["
                + order.map { $0.text(distortingOneIn: rate, &random) }.joined(separator: ",") + "]"
        case .object(let object):
            let members = object.members.map {
                "\"\(String(decoding: $0.key, as: UTF8.self))\":"
                    + $0.value.text(distortingOneIn: rate, &random)
            }
            return "{" + members.joined(separator: ",") + "}"
        default:
            return String(decoding: encoded, as: UTF8.self)
        }
    }
}

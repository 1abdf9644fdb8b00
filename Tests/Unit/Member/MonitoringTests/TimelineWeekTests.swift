import JSON
import Jute
import Testing

@testable import Monitoring

@Suite struct TimelineWeekTests {
    private static let calm = "leader follower follower"

    private func calmNodes(until seconds: [Int64]) -> [Watcher] {
        seconds.enumerated().map { index, second in
            var node = Watcher(PeerID(index + 1))
            node.see(Self.calm, until: second)
            return node
        }
    }

    private func exchange(_ nodes: inout [Watcher], in order: [(Int, Int)]) throws {
        for (asker, other) in order {
            _ = try nodes[asker].timeline.merge(nodes[other].whole, at: nodes[asker].now)
        }
    }

    @Test(arguments: [[(0, 1), (0, 2)], [(0, 2), (0, 1)]])
    func `the time in which all were down is an outage`(order: [(Int, Int)]) throws {
        // Each has saved its file at another time, and the third one has run longest.
        var nodes = calmNodes(until: [20, 30, 57])
        for index in nodes.indices {
            try nodes[index].restart(at: 100)
            nodes[index].see("looking looking looking", until: 101)
            nodes[index].see(Self.calm, until: 110)
        }
        #expect(try nodes[0].periods("outages") == [])
        try exchange(&nodes, in: order)
        #expect(try nodes[0].periods("outages") == ["57-101"])
        #expect(try nodes[0].json["outages"]?.array?[0]["blackout"] == .bool(true))
        #expect(try nodes[0].periods("unknown") == ["0-1"])
    }

    @Test func `the last write tells how long a node has run after its last save`() throws {
        var nodes = calmNodes(until: [20, 30])
        for index in nodes.indices {
            try nodes[index].restart(at: 100, lastWrite: 57)
            nodes[index].see("leader follower down", until: 110)
        }
        try exchange(&nodes, in: [(0, 1)])
        #expect(try nodes[0].periods("outages") == ["57-100"])
    }

    @Test func `a file that could not be saved proves nothing about the time after it`() throws {
        var node = calmNodes(until: [20])[0]
        try node.restart(at: 1_000, lastWrite: 900)
        node.see(Self.calm, until: 1_010)
        #expect(try node.lane(2) == "1 following, 1001 following")
    }

    @Test func `one node's long absence is no outage, also if nobody remembers that time`() throws {
        var node = calmNodes(until: [20])[0]
        try node.restart(at: 100)
        node.see(Self.calm, until: 110)
        var forgetful = Watcher(2, from: 90)
        forgetful.see(Self.calm, until: 110)
        try node.ask(forgetful)
        #expect(try node.periods("outages") == [] && node.periods("unknown") == ["0-1", "20-91"])
        #expect(try node.texts.count { $0 == "Node 1 is back." } == 1)
    }

    @Test func `the stories of two members give each incident once, and lose no change of members`()
        throws
    {
        var node = Watcher(1)
        node.see(Self.calm, until: 10)
        node.now -= 250
        node.see(Self.calm + " observer", until: 10)
        node.now += 20_000
        node.see(Self.calm + " observer", until: 40)
        for (id, lastHeard) in [(2, 9), (3, 10)] as [(PeerID, Int64)] {
            var other = Watcher(id)
            other.see(Self.calm, until: 9)
            other.see(Self.calm + " observer", until: 11)
            other.see(
                "down leader follower observer", until: id == 2 ? 12 : 30, silent: [1: lastHeard])
            other.now = node.now
            _ = try node.timeline.merge(other.whole, at: node.now)
        }
        for text in ["Node 4 has joined.", "Node 1 has stopped."] {
            #expect(try node.texts.count { $0 == text } == 1, "\(text)")
        }
    }

    @Test func `a restart changes nothing of the past`() throws {
        var node = Watcher(3)
        node.see(Self.calm, until: 10)
        node.see("down looking looking", until: 15, silent: [1: 10], failedWrites: 40)
        node.see("down follower leader", until: 30, silent: [1: 10])
        node.timeline.record([ChangeMark(kind: .undo, time: node.now, zxid: Zxid(rawValue: 7))])
        let before = try node.whole
        try node.restart(at: 31)
        node.see("follower follower leader", until: 40)
        for list in ["outages", "elections", "changes"] as [StaticString] {
            #expect(try node.whole[list] == before[list])
        }
        #expect(try node.whole["samples"]?.array?.prefix(6) == before["samples"]?.array?.prefix(6))
        #expect(try node.texts.contains("Node 1 has stopped."))
    }

    @Test func `thousands of handovers are all counted, and push out no failure`() throws {
        var node = Watcher(3)
        node.see(Self.calm, until: 10)
        node.see("down looking looking", until: 15, silent: [1: 10])
        for round in 0..<3_000 as Range<Int64> {
            node.see(round % 2 == 0 ? Self.calm : "follower leader follower", until: 16 + round)
        }
        let elections = try node.json["elections"]?.array ?? []
        #expect(elections.reduce(0) { $0 + ($1["count"]?.integer ?? 1) } == 3_000)
        #expect(try node.periods("outages") == ["10-15"] && node.lane(1).contains("10 down, 15 "))
        #expect(try node.texts.contains("Node 1 has stopped."))
    }

    /// A week of views would take too long, so the node begins with a file that has the week's load.
    @Test func `a week with a deployment every minute stays small, and hides nothing`() throws {
        let (start, end) = (Watcher.start, Watcher.start + Timeline.lengthMs)
        let times = stride(from: start, to: end, by: 5_000).filter {
            $0 % LoadSamples.intervalMs(atAge: end - $0) == 0
        }
        let figures = """
            "readsPerSecond":123456,"writesPerSecond":12345,"failedReadsPerSecond":100,\
            "failedWritesPerSecond":100,"p50Us":1234,"p99Us":123456,"waiting":12345,"sessions":12345,\
            "diskPercent":50
            """
        let file = """
            {"now":\(end),"from":\(start),"outages":[{"from":\(start + 600_000),"to":\(start + 643_000)}],
            "lanes":[{"member":1,"spans":[{"from":\(start),"to":\(end),"state":"leading"}]}],
            "samples":[\(times.map { "{\"time\":\($0),\(figures)}" }.joined(separator: ","))]}
            """
        var node = Watcher(1, from: Timeline.lengthMs / 1_000)
        node.timeline = try #require(
            Timeline(
                saved: JSONParser.parse(Array(file.utf8)), of: 1, lastWrite: nil, startedAt: end))
        let minutes = (2..<7 * 24 * 60 as Range<Int64>)
        node.timeline.record(
            minutes.map {
                ChangeMark(
                    kind: $0 == 100 ? .deletion : .apply, time: start + $0 * 60_000,
                    zxid: Zxid(rawValue: $0))
            })
        node.see(Self.calm, until: Timeline.lengthMs / 1_000 + 70)
        #expect(node.bytes(since: 0, .whole).count < 1_000_000)
        for hours in [1, 24, 168] as [Int64] {
            #expect(node.bytes(since: node.now - hours * Timeline.hourMs, .reduced).count < 250_000)
        }
        let week = try JSONParser.parse(node.bytes(since: 0, .reduced))
        let changes = week["changes"]?.array ?? []
        #expect(changes.reduce(0) { $0 + ($1["count"]?.integer ?? 1) } == minutes.count)
        #expect(changes.contains { $0["kind"] == .text("deletion") && $0["count"] == nil })
        #expect(week["outages"]?.array?.count == 1 && week["sampleMs"] == .integer(900_000))
        #expect(week["samples"]?.array?[5]["writesPerSecond"] == .integer(12_345))
    }

    @Test func `a mark that comes again from another member counts once`() throws {
        var nodes = calmNodes(until: [10, 10])
        let marks = (0..<5_000 as Range<Int64>).map {
            ChangeMark(kind: .message, time: Watcher.start + $0, zxid: Zxid(rawValue: $0))
        }
        nodes[0].timeline.record(Array(marks.prefix(100)))
        nodes[1].timeline.record(marks)
        try exchange(&nodes, in: [(1, 0), (1, 1)])
        let changes = try nodes[1].whole["changes"]?.array ?? []
        #expect(changes.reduce(0) { $0 + ($1["count"]?.integer ?? 1) } == 5_000)
    }

    @Test func `the file is written once a minute, and soon after something has happened`() {
        var schedule = SaveSchedule()
        let writes = (0..<200).filter {
            schedule.takeTurn(version: min(max($0, 130), 141), now: .seconds($0))
        }
        #expect(writes == [0, 60, 120, 131, 136, 141])
    }

    @Test func `a stream of routine changes is no reason to write the file`() {
        var timeline = Timeline(of: 1)
        let seconds: [Int64] = Array(600..<900) + [2_000]
        timeline.record(
            seconds.map { ChangeMark(kind: .apply, time: $0 * 1_000, zxid: Zxid(rawValue: $0)) })
        #expect(timeline.version == 2)
    }

    @Test func `the last report of a dead leader does not elect it again`() throws {
        var node = Watcher(3)
        node.see(Self.calm, until: 10)
        node.see("looking looking looking", until: 13, silent: [1: 10])
        node.see("leader looking looking", until: 14, silent: [1: 10])
        node.see("down follower leader", until: 16, silent: [1: 10])
        #expect(
            try node.texts.filter { $0.hasSuffix("leads.") } == ["Node 1 leads.", "Node 3 leads."])
        #expect(try node.leaders == [3])
    }
}

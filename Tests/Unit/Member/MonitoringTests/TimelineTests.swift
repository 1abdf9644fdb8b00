import JSON
import Jute
import Testing

@testable import Monitoring

@Suite struct TimelineTests {
    /// Node 1 dies at 10. Node 2 freezes at 20, which its leader notices at 28. Both are back at 50.
    private func survivor() -> Watcher {
        var node = Watcher(3)
        node.see("leader follower follower", until: 10)
        node.see("down follower leader", until: 20, silent: [1: 10])
        node.see("down follower leader", until: 28, silent: [1: 10, 2: 20])
        node.see("down down looking", until: 50, silent: [1: 10, 2: 20], failedWrites: 40)
        node.see("follower follower leader", until: 60)
        return node
    }

    @Test func `the start of an ensemble is no outage and no election`() throws {
        var node = Watcher(1)
        node.see("looking looking looking", until: 3)
        node.see("leader follower follower", until: 10)
        #expect(try node.periods("outages") == [] && node.leaders == [])
        #expect(try node.periods("unknown") == ["0-4"])
    }

    @Test func `an outage begins when its quorum was last heard`() throws {
        let node = survivor()
        #expect(try node.periods("outages") == ["20-50"] && node.leaders == [3, 3])
        #expect(try node.lane(1) == "1 leading, 10 down, 50 following")
        #expect(try node.lane(2) == "1 following, 20 down, 50 following")
        #expect(try node.json["outages"]?.array?[0]["durationMs"] == .integer(30_000))
    }

    @Test func `an outage that lasts has no end, also at a node that has just started`() throws {
        var node = Watcher(1)
        node.see("looking down down", until: 4, silent: [2: -9, 3: -9])
        #expect(try node.periods("outages") == [])
        node.see("looking down down", until: 8, silent: [2: -9, 3: -9])
        #expect(try node.periods("outages") == ["0-"])
        node.timeline.noteAsked(at: node.now)
        #expect(!node.timeline.isDueToAsk(at: node.now))
    }

    @Test func `a node that has just started asks at once, and later for the rest`() throws {
        var (node, other) = (Watcher(1, from: 59), survivor())
        node.see("follower follower leader", until: 60)
        #expect(try node.ask(other) == .done && node.periods("outages") == ["20-50"])
        #expect(!node.timeline.isDueToAsk(at: node.now))
        node.see("follower follower leader", until: 63)
        other.see("follower follower leader", until: 63)
        #expect(try node.ask(other) == .done && node.periods("unknown") == ["0-1"])
    }

    @Test func `a failure is dated back across the guesses that came before its detection`() throws
    {
        var node = Watcher(1)
        node.see("leader follower follower", until: 13, silent: [:])
        node.see("leader looking follower", until: 14, silent: [2: 10])
        node.see("leader down follower", until: 15, silent: [2: 10])
        #expect(try node.lane(2) == "1 following, 10 down")
    }

    @Test func `the age of a poll does not lengthen an election`() throws {
        var node = Watcher(1)
        node.see("follower leader follower", until: 10)
        node.see("looking down looking", until: 11, silent: [1: 9, 2: 10, 3: 9])
        node.see("leader down follower", until: 12, silent: [2: 10])
        #expect(try node.periods("outages") == ["10-11"])
    }

    @Test func `causes come first`() throws {
        var node = Watcher(3)
        node.see("leader follower follower", until: 10)
        node.see("looking looking looking", until: 11, silent: [1: 10])
        node.see("looking follower leader", until: 12, silent: [1: 10])
        node.see("down follower leader", until: 13, silent: [1: 10])
        let wanted = [
            "Node 1 leads.", "Node 1 has stopped.", "There is no leader.", "Node 3 leads.",
        ]
        #expect(try node.texts == wanted)
    }

    @Test(arguments: [0, 3_000_000, -60_000] as [Int64])
    func `a restarted node tells the same story, by its own clock`(skew: Int64) throws {
        var other = survivor()
        var node = Watcher(1, from: 48)
        node.see("looking down looking", until: 50, silent: [2: 20])
        node.see("follower follower leader", until: 60)
        let answer = try other.json
        // The other clock shows 60 s, whatever this one shows.
        var shifted = Watcher(1, from: 48 + skew / 1_000)
        shifted.see("follower follower leader", until: 60 + skew / 1_000)
        _ = shifted.timeline.merge(answer, at: shifted.now)
        let outage = try shifted.json["outages"]?.array?.first
        #expect(outage?["from"] == .integer(Watcher.start + 20_000 + skew))
        #expect(try node.ask(other) == .done)
        #expect(try node.periods("outages") == ["20-50"] && node.periods("unknown") == ["0-1"])
        #expect(try node.lane(1) == other.lane(1) && node.leaders == other.leaders)
        #expect(try node.texts.contains("Node 1 has stopped."))
        let failed = try node.json["samples"]?.array?.map { $0["failedWritesPerSecond"]?.integer }
        #expect(failed?.contains(40) == true)
        other.see("follower follower leader", until: 70)
        node.see("follower follower leader", until: 70)
        #expect(!node.timeline.isDueToAsk(at: node.now))
    }

    @Test func `a frozen node asks for its pause, and says if the other has missed it too`() throws
    {
        var node = Watcher(2)
        node.see("leader follower follower", until: 10)
        node.see("down follower leader", until: 20, silent: [1: 10])
        node.now += 30_000
        node.see("follower follower leader", until: 60)
        #expect(try node.periods("unknown") == ["0-1", "20-51"])
        var restarted = Watcher(1, from: 50)
        restarted.see("follower follower leader", until: 60)
        #expect(try node.ask(restarted) == .incomplete)
        #expect(try node.timeline.merge(survivor().json, at: node.now) == .done)
        #expect(try node.lane(2) == "1 following, 20 down, 50 following")
    }

    @Test func `a thawed node does not date another failure before its own`() throws {
        var (node, other) = (Watcher(1), Watcher(3))
        node.see("follower follower leader", until: 11)
        node.now += 19_000
        node.see("follower down leader", until: 40, silent: [2: 10])
        other.see("follower follower leader", until: 14)
        other.see("down follower leader", until: 20, silent: [1: 10])
        other.see("down down looking", until: 30, silent: [1: 10, 2: 20])
        other.see("follower down leader", until: 40, silent: [2: 20])
        try node.ask(other)
        #expect(try node.lane(2) == "1 following, 20 down")
        #expect(
            try node.texts.filter { $0.hasSuffix("stopped.") } == [
                "Node 1 has stopped.", "Node 2 has stopped.",
            ])
    }

    @Test(arguments: [true, false])
    func `a node that was cut off learns that the others had a leader`(reachesNode3: Bool) throws {
        var (node, other) = (Watcher(1), Watcher(2))
        node.see("follower leader follower", until: 10)
        node.see(
            reachesNode3 ? "looking down follower" : "looking down down", until: 30,
            silent: reachesNode3 ? [2: 10] : [2: 10, 3: 10])
        node.see("follower leader follower", until: 40)
        other.see("follower leader follower", until: 10)
        other.see("down leader follower", until: 30, silent: [1: 10])
        other.see("follower leader follower", until: 40)
        #expect(try node.periods("outages") == ["10-30"])
        try node.ask(other)
        #expect(try node.periods("outages") == [] && node.leaders == [])
        #expect(try node.lane(2) == "1 leading" && !node.texts.contains("Node 2 has stopped."))
    }

    @Test(arguments: [
        "null", #"{"samples":[],"incidents":[]}"#, #"{"now":-9223372036854775808}"#,
    ])
    func `a refusal leaves the time unknown`(answer: String) throws {
        var node = Watcher(1, from: 48)
        node.see("follower held leader", until: 60)
        #expect(
            try node.timeline.merge(JSONParser.parse(Array(answer.utf8)), at: node.now)
                == .incomplete)
        #expect(try node.periods("unknown") == ["0-49"] && node.lane(2) == "49 held")
    }

    @Test func `a clock that is set back drops its future, and an answer has the last hour`() throws
    {
        var node = survivor()
        node.now -= 45_000
        node.see("follower follower leader", until: 30)
        #expect(try node.periods("outages") == [])
        node.see("follower follower leader", until: 3_700)
        #expect(try node.periods("unknown") == [] && node.lane(1) == "16 following")
    }
}

import Jute
import Testing
import Zab

@testable import Monitoring

/// Who has failed and how, from what is known at each moment.
@Suite struct FailureDetectorTests {
    private static let timeout = Duration.seconds(4)

    /// A detector, and a clock that only the test moves.
    private struct Scene {
        var now = ContinuousClock.now
        var detector: FailureDetector
        var evidence = PeerEvidence()

        init() {
            detector = FailureDetector(timeout: timeout, now: now)
            evidence.hasAddress = true
            evidence.isConnected = true
            evidence.heardAt = now
        }

        /// Lets time pass in small steps, as the node does.
        mutating func pass(
            _ time: Duration,
            _ change: (inout PeerEvidence, ContinuousClock.Instant) -> Void =
                { _, _ in }
        ) -> [FailureDetector.HealthChange] {
            var changes: [FailureDetector.HealthChange] = []
            let end = now + time
            while now < end {
                now += .milliseconds(200)
                change(&evidence, now)
                changes += detector.updateHealth(at: [2: evidence], now: now)
            }
            return changes
        }

        var health: PeerHealth { detector.health(of: 2) }
    }

    @Test func `whoever is heard is up`() {
        var scene = Scene()
        #expect(scene.pass(.seconds(20)) { $0.heardAt = $1 } == [])
        #expect(scene.health.isUp)
        #expect(scene.health.failure == nil)
        #expect(scene.detector.failureCounts(of: 2) == [:])
    }

    @Test func `one that is missed once is not down`() {
        var scene = Scene()
        #expect(scene.pass(Self.timeout / 2) == [])
        #expect(scene.health.isUp)
        #expect(scene.detector.suspectsFailure == false)
        _ = scene.pass(.milliseconds(400))
        #expect(scene.detector.suspectsFailure)
        #expect(scene.pass(.seconds(1)) { $0.heardAt = $1 } == [])
    }

    @Test func `a silent member is known within the timeout, told once and counted once`() {
        var scene = Scene()
        let changes = scene.pass(Self.timeout)
        #expect(changes.map(\.failure) == [.silent])
        #expect(changes[0].peer == 2)
        #expect(changes[0].after >= Self.timeout * 3 / 4)
        #expect(!scene.health.isUp)
        #expect(scene.pass(.seconds(60)) == [])
        #expect(scene.detector.failureCounts(of: 2) == [.silent: 1])

        let end = scene.pass(.milliseconds(400)) { $0.heardAt = $1 }
        #expect(end.map(\.failure) == [nil])
        #expect(end[0].after >= .seconds(60))
        #expect(scene.health.isUp)
    }

    @Test func `a process that is gone is known at once`() {
        var scene = Scene()
        _ = scene.pass(.seconds(1)) { $0.heardAt = $1 }
        let changes = scene.pass(.milliseconds(200)) { evidence, _ in
            evidence.isConnected = false
            evidence.isRefused = true
        }
        #expect(changes.map(\.failure) == [.gone])
        #expect(!scene.health.isUp)
    }

    @Test func `a process is not gone while one of its two connections works`() {
        var scene = Scene()
        #expect(
            scene.pass(.seconds(10)) { evidence, now in
                evidence.heardAt = now
                evidence.isRefused = true
            } == [])
        #expect(
            scene.pass(.seconds(10)) { evidence, now in
                evidence.heardAt = now
                evidence.isRefused = false
                evidence.isConnected = false
            } == [])
    }

    @Test func `a server without HTTP is gone when its connection is`() {
        var scene = Scene()
        scene.evidence.hasAddress = false
        _ = scene.pass(.seconds(1)) { $0.heardAt = $1 }
        let changes = scene.pass(Self.timeout / 2) { evidence, _ in evidence.isConnected = false }
        #expect(changes.map(\.failure) == [.gone])
    }

    @Test func `a connection that is exchanged for another is no failure`() {
        var scene = Scene()
        scene.evidence.hasAddress = false
        #expect(
            scene.pass(.milliseconds(600)) { evidence, now in
                evidence.heardAt = now
                evidence.isConnected = false
            } == [])
        #expect(
            scene.pass(.seconds(1)) { evidence, now in
                evidence.heardAt = now
                evidence.isConnected = true
            } == [])
    }

    @Test func `one that others still hear is cut off from here`() {
        var scene = Scene()
        let changes = scene.pass(Self.timeout) { $0.heardByOthersAt = $1 - .milliseconds(500) }
        #expect(changes.map(\.failure) == [.cut])
    }

    @Test func `what others heard at about the same time is no sign of life`() {
        var scene = Scene()
        let heardLast = scene.now + .milliseconds(1_000)
        let changes = scene.pass(Self.timeout) {
            $0.heardByOthersAt = min($1, heardLast)
            $0.heardUsAt = $0.heardByOthersAt
        }
        #expect(changes.map(\.failure) == [.silent])
    }

    @Test func `a member that hears this node but is not heard is a one-way failure`() {
        var scene = Scene()
        let changes = scene.pass(Self.timeout) { evidence, now in
            evidence.heardByOthersAt = now
            evidence.heardUsAt = now - .milliseconds(500)
        }
        #expect(changes.map(\.failure) == [.oneWay])
        #expect(!scene.health.isUp)
    }

    @Test func `a member that is heard but does not hear this node is up, with a failure`() {
        var scene = Scene()
        let changes = scene.pass(Self.timeout) { evidence, now in
            evidence.heardAt = now
            evidence.isDeaf = true
        }
        #expect(changes.map(\.failure) == [.oneWay])
        #expect(scene.health.isUp)
        let end = scene.pass(.milliseconds(400)) { evidence, now in
            evidence.heardAt = now
            evidence.isDeaf = false
        }
        #expect(end.map(\.failure) == [nil])
    }

    @Test func `a member that does not hear this node for a moment has not failed`() {
        var scene = Scene()
        #expect(
            scene.pass(Self.timeout / 4) { evidence, now in
                evidence.heardAt = now
                evidence.isDeaf = true
            } == [])
    }

    @Test func `after a pause, a node listens again before it reports silent members`() {
        var scene = Scene()
        _ = scene.pass(.seconds(1)) { $0.heardAt = $1 }
        scene.now += .seconds(60)
        #expect(scene.pass(.milliseconds(600)) == [])
        #expect(scene.health.isUp)
        #expect(scene.pass(Self.timeout).map(\.failure) == [.silent])
    }

    @Test func `a member that never came is told of after the timeout`() {
        var scene = Scene()
        scene.evidence = PeerEvidence()
        scene.evidence.hasAddress = true
        #expect(scene.pass(Self.timeout / 2) == [])
        #expect(!scene.health.isUp)
        #expect(scene.pass(Self.timeout / 2).map(\.failure) == [.silent])
    }
}

@Suite struct ClockMonitorTests {
    @Test func `a clock that runs like the other has not jumped`() {
        var watch = ClockMonitor()
        let start = ContinuousClock.now
        for second in 0..<100 {
            // It may drift, and be slewed.
            let wall = Duration.seconds(1_700_000_000) + .milliseconds(1_005 * second)
            #expect(watch.detectJump(wall: wall, steady: start + .seconds(second)) == nil)
        }
        #expect(watch.jumps == 0)
        #expect(!watch.hasJumped(within: .seconds(60), now: start))
    }

    @Test(arguments: [3_600, -3_600, 2, -2])
    func `a jump is told once, and for a while`(seconds: Int) {
        var watch = ClockMonitor()
        let start = ContinuousClock.now
        #expect(watch.detectJump(wall: .seconds(1_000_000), steady: start) == nil)
        let later = start + .milliseconds(200)
        let wall = Duration.seconds(1_000_000 + seconds) + .milliseconds(200)
        #expect(watch.detectJump(wall: wall, steady: later) == .seconds(seconds))
        #expect(watch.detectJump(wall: wall, steady: later) == nil)
        #expect(watch.hasJumped(within: .seconds(60), now: later + .seconds(59)))
        #expect(!watch.hasJumped(within: .seconds(60), now: later + .seconds(61)))
        #expect(watch.jumps == 1)
    }

    @Test(
        arguments: [
            ([], false), ([0], false), ([5], true), ([-5], true), ([5, 0], false), ([5, 5], true),
            ([0, 0, 5, 5], false), ([5, 5, 5, 0], true), ([1, 1], false),
        ] as [([Int], Bool)])
    func `the clock that differs from most is the wrong one`(offsets: [Int], isSkewed: Bool) {
        var watch = ClockMonitor()
        let seconds = offsets.map { Duration.seconds($0) }
        #expect(watch.checkSkew(seconds) == isSkewed)
        #expect(watch.isSkewed == isSkewed)
        #expect(watch.checkSkew(seconds) == false, "told once")
    }
}

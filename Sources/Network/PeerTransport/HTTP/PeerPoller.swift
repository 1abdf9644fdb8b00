package import Jute
import Synchronization

/// Polls one resource of the other members and keeps their last answers. So the answers are
/// available immediately, even without a quorum.
///
/// - Source: docs/internals/failure-detection.md.
package final class PeerPoller: Sendable {
    /// The results for one member.
    package struct Report: Equatable, Sendable {
        /// The member's last answer; nil if it has never answered.
        package var body: [UInt8]?
        /// Whether the last answer certainly comes from a member.
        package var isProven = false
        /// When the last answer arrived.
        package var receivedAt: ContinuousClock.Instant?
        /// When the last answer was requested, and when it arrived. Both are wall clock times since
        /// 1970.
        package var askedAtWallClock: Duration?
        package var receivedAtWallClock: Duration?
        /// The value of `begun` when the last answer was requested.
        package var number: Int64 = 0
        /// Whether the latest attempt brought an answer.
        package var isReachable = false
        /// Whether the latest attempt was refused: no process listens at the address.
        package var isRefused = false

        package init() {}
    }

    private struct State {
        var reports: [PeerID: Report] = [:]
        var lastAttempt: [PeerID: ContinuousClock.Instant] = [:]
        /// When the last attempt ended, with or without an answer.
        var lastResult: [PeerID: ContinuousClock.Instant] = [:]
        /// The members that have been asked, but have not answered yet.
        var underWay: Set<PeerID> = []
        var task: Task<Void, Never>?
    }

    private let path: String
    private let state = Mutex(State())
    private let polls: Atomic<Int64> = Atomic(0)
    /// Each element makes the poller look for members that are due. It is true if it comes from the
    /// timer.
    private let looks: (stream: AsyncStream<Bool>, continuation: AsyncStream<Bool>.Continuation) =
        AsyncStream.makeStream()

    /// The interval between two requests in a hurry.
    private static let tick = Duration.milliseconds(100)
    /// The normal interval between two requests, and the timeout for an answer.
    private let pollInterval: Duration

    /// - Parameters:
    ///   - path: The path of the resource. It begins with a slash.
    ///   - detectionTime: Within this time, the poller must notice that a member does not answer. Each
    ///     member is polled at least four times in this period.
    package init(path: String, detectionTime: Duration = .seconds(4)) {
        self.path = path
        pollInterval = max(PeerPoller.tick, min(.seconds(1), detectionTime / 4))
    }

    /// The results for every member, by id.
    package var reports: [PeerID: Report] { state.withLock { $0.reports } }

    /// How many polls have begun.
    package var begun: Int64 { polls.load(ordering: .sequentiallyConsistent) }

    /// Polls a member now, even if it was just polled.
    package func pollSoon(_ peer: PeerID) {
        state.withLock { $0.lastAttempt[peer] = nil }
        looks.continuation.yield(false)
    }

    /// Polls those of these members that have been polled before. Returns when each attempt has
    /// ended, or at the deadline.
    package func poll(_ peers: Set<PeerID>, until deadline: ContinuousClock.Instant) async {
        let began = ContinuousClock.now
        let known = peers.intersection(reports.keys)
        known.forEach(pollSoon)
        while ContinuousClock.now < deadline {
            let results = state.withLock { $0.lastResult }
            if known.allSatisfy({ results[$0] ?? began > began }) { return }
            do { try await Task.sleep(for: .milliseconds(2)) } catch { return }
        }
    }

    /// Starts polling: ten times a second while `isInHurry` returns true, otherwise once in each
    /// `pollInterval`.
    ///
    /// - Parameters:
    ///   - addresses: Returns the addresses of the other members, as URLs. Called at least once in
    ///     each `SharedTimer.period`.
    ///   - isInHurry: Returns whether to poll ten times a second now. Called as often as
    ///     `addresses`.
    ///   - client: Sends the requests.
    package func start(
        addresses: @escaping @Sendable () -> [PeerID: String],
        isInHurry: @escaping @Sendable () -> Bool,
        client: PeerClient = PeerClient()
    ) {
        let task = Task { [weak self, path, pollInterval, looks] in
            await withDiscardingTaskGroup { group in
                looks.continuation.yield(true)
                for await isSharedTimer in looks.stream {
                    guard let self else { break }
                    let interval = isInHurry() ? PeerPoller.tick : pollInterval
                    let pause = min(interval, SharedTimer.period)
                    // A member is due if the next look would be clearly too late.
                    let age = interval - pause + PeerPoller.tick / 2
                    for (peer, address) in self.takeDuePeers(addresses(), age) {
                        let number = self.polls.add(1, ordering: .sequentiallyConsistent).newValue
                        group.addTask {
                            var request = PeerRequest(path)
                            request.timeout = pollInterval
                            let asked = WallClock.now
                            let answer = await client.ask(request, of: peer, at: address)
                            self.recordAnswer(peer, answer, number: number, asked: asked)
                        }
                    }
                    if isSharedTimer {
                        SharedTimer.run(after: pause) { looks.continuation.yield(true) }
                    }
                }
                group.cancelAll()
            }
        }
        state.withLock { $0.task = task }
    }

    /// Stops polling. Returns when no request is in progress.
    package func stop() async {
        let task = state.withLock { $0.task.take() }
        task?.cancel()
        await task?.value
    }

    /// The members to poll now. Marks them as being polled.
    private func takeDuePeers(
        _ addresses: [PeerID: String], _ interval: Duration
    ) -> [(PeerID, String)] {
        let now = ContinuousClock.now
        return state.withLock { state in
            state.reports = state.reports.filter { addresses[$0.key] != nil }
            var due: [(PeerID, String)] = []
            for (peer, address) in addresses.sorted(by: { $0.key < $1.key }) {
                guard !state.underWay.contains(peer) else { continue }
                if let last = state.lastAttempt[peer], now - last < interval { continue }
                state.lastAttempt[peer] = now
                state.underWay.insert(peer)
                due.append((peer, address))
            }
            return due
        }
    }

    private func recordAnswer(_ peer: PeerID, _ answer: PeerAnswer, number: Int64, asked: Duration)
    {
        let now = ContinuousClock.now
        state.withLock { state in
            state.underWay.remove(peer)
            state.lastResult[peer] = now
            var report = state.reports[peer] ?? Report()
            report.isRefused = answer == .refused
            switch answer {
            case .body(let body), .unproven(let body):
                report.isReachable = true
                report.isProven = if case .body = answer { true } else { false }
                report.body = body
                report.number = number
                report.receivedAt = now
                report.askedAtWallClock = asked
                report.receivedAtWallClock = WallClock.now
            case .useless, .refused, .silence:
                report.isReachable = false
            }
            state.reports[peer] = report
        }
    }
}

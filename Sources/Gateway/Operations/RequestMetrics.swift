import HTTPServer
import Jute
import Synchronization

/// Counts the requests since the start of the process, and measures how long they take.
///
/// The counters are arrays that never grow, so counting a request needs only one short lock.
final class RequestMetrics: Sendable {
    private struct State {
        /// The number of requests for each route, method and status.
        var requests = [Int](
            repeating: 0, count: resources.count * methods.count * RequestMetrics.statuses.count)
        var durations = [Histogram](repeating: Histogram(), count: resources.count)
        var received = Histogram()
        var committed = Histogram()
    }

    private let state = Mutex(State())

    /// The label of each resource. The last label is for requests that match no resource.
    private static let resources = Resource.all.map(\.metric) + ["none"]
    /// All methods. The last one, `other`, stands for all unknown methods.
    private static let methods = HTTPMethod.allCases
    /// All statuses that the gateway uses. The first one, 0, stands for any other status.
    static let statuses =
        [0] + Set(ProblemCode.allCases.map(\.status) + [200, 201, 202, 204, 304, 307]).sorted()

    /// For each status from 200 to 599: its index in `statuses`.
    private static let places: [Int] = (200..<600).map { statuses.firstIndex(of: $0) ?? 0 }

    /// Counts an answer, and the time since the request arrived.
    ///
    /// - Parameters:
    ///   - resource: The index in `Resource.all`; nil for a request that matches no resource.
    ///   - method: The method of the request.
    ///   - status: The status of the answer.
    ///   - start: When the head of the request was complete. If nil, no duration is counted.
    func count(
        _ resource: Int?, _ method: HTTPMethod, status: Int, since start: ContinuousClock.Instant?
    ) {
        let place = resource ?? Resource.all.count
        let methods = RequestMetrics.methods
        let row = place * methods.count + (methods.firstIndex(of: method) ?? methods.count - 1)
        let index = row * RequestMetrics.statuses.count + RequestMetrics.places[status - 200]
        let duration = start.map { ContinuousClock.now - $0 }
        state.withLock { state in
            state.requests[index] += 1
            if let duration { state.durations[place].add(duration) }
        }
    }

    /// Counts a write. Call this when the replica reports the outcome.
    ///
    /// - Parameters:
    ///   - start: When the head of the request was complete.
    ///   - submitted: When the replica got the write.
    func countWrite(received start: ContinuousClock.Instant, submitted: ContinuousClock.Instant) {
        let ended = ContinuousClock.now
        state.withLock { state in
            state.received.add(submitted - start)
            state.committed.add(ended - submitted)
        }
    }

    func write(to text: inout PrometheusText) {
        let state = state.withLock { $0 }
        text.family("aviary_http_requests_total", "Requests answered.")
        var counts = state.requests.makeIterator()
        for route in RequestMetrics.resources {
            for method in RequestMetrics.methods {
                for status in RequestMetrics.statuses {
                    guard let count = counts.next(), count > 0 else { continue }
                    text.sample(
                        labels: [
                            ("route", route), ("method", method.rawValue), ("status", "\(status)"),
                        ],
                        count)
                }
            }
        }
        text.family(
            "aviary_http_request_duration_seconds",
            "From the end of a request's head to its answer.", isHistogram: true)
        for (route, histogram) in zip(RequestMetrics.resources, state.durations)
        where histogram.count > 0 {
            text.histogram(labels: [("route", route)], histogram)
        }
        text.family(
            "aviary_write_stage_seconds",
            "Stages of a write: received (head to submission), committed (submission to outcome).",
            isHistogram: true)
        text.histogram(labels: [("stage", "received")], state.received)
        text.histogram(labels: [("stage", "committed")], state.committed)
    }
}

struct Histogram: Sendable {
    /// The upper bound of each range of durations, in nanoseconds, and its label in seconds.
    static let bounds: [(nanoseconds: Int64, label: String)] = [
        (50_000, "0.00005"), (100_000, "0.0001"), (250_000, "0.00025"), (500_000, "0.0005"),
        (1_000_000, "0.001"), (2_500_000, "0.0025"), (5_000_000, "0.005"), (10_000_000, "0.01"),
        (25_000_000, "0.025"), (50_000_000, "0.05"), (100_000_000, "0.1"), (250_000_000, "0.25"),
        (500_000_000, "0.5"), (1_000_000_000, "1"), (2_500_000_000, "2.5"), (10_000_000_000, "10"),
    ]

    /// One counter for each bound, and one for durations above all bounds. Each duration increases
    /// only one counter.
    private(set) var counts = [Int](repeating: 0, count: bounds.count + 1)
    /// The sum of all durations. An integer of nanoseconds could overflow after some days with
    /// thousands of slow requests in progress.
    private(set) var seconds = 0.0
    var count: Int { counts.reduce(0, +) }

    mutating func add(_ duration: Duration) {
        let nanoseconds = duration.nanoseconds
        let place = Histogram.bounds.firstIndex { nanoseconds <= $0.nanoseconds }
        counts[place ?? Histogram.bounds.count] += 1
        seconds += Double(nanoseconds) / 1e9
    }
}

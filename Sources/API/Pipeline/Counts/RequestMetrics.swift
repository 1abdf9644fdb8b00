import APITypes
package import Basics
import HTTPServer
package import Monitoring
import Routes
import Synchronization

/// Counts the requests since the start of the process, and measures how long they take.
///
/// The counters are arrays that never grow, so counting a request needs only one short lock.
package final class RequestMetrics: Sendable {
    private struct State {
        /// The number of requests for each route, method and status.
        var requests = [Int](
            repeating: 0, count: resources.count * methods.count * RequestMetrics.statuses.count)
        var durations = [Histogram](repeating: Histogram(), count: resources.count)
        var received = Histogram()
        var committed = Histogram()
        /// The requests for data since `intervalStart`.
        var interval = (reads: Int64(0), writes: Int64(0), durations: Histogram())
        var failures: (reads: Int64, writes: Int64) = (0, 0)
        var intervalStart = Uptime.now
        var traffic = RequestRates()
    }

    private let state = Mutex(State())

    /// The label of each resource. The last label is for requests that match no resource.
    private static let resources = Resource.all.map(\.metric) + ["none"]
    /// For each resource: whether its requests count as traffic.
    private static let isData = resources.map(
        ["znodes", "children", "documents", "acl", "transactions", "reads", "locks", "elections"]
            .contains)
    private static let reads = resources.firstIndex(of: "reads")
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
    ///   - duration: The time since the head of the request was complete; nil to leave it out.
    func count(_ resource: Int?, _ method: HTTPMethod, status: Int, duration: Duration?) {
        let place = resource ?? Resource.all.count
        let methods = RequestMetrics.methods
        let row = place * methods.count + (methods.firstIndex(of: method) ?? methods.count - 1)
        let index = row * RequestMetrics.statuses.count + RequestMetrics.places[status - 200]
        let isRead = method == .get || method == .head || place == RequestMetrics.reads
        let isData = RequestMetrics.isData[place] && method != .options
        let nanoseconds = duration?.nanoseconds
        state.withLock { state in
            state.requests[index] += 1
            if let nanoseconds { state.durations[place].add(nanoseconds: nanoseconds) }
            guard isData else { return }
            if isRead { state.interval.reads += 1 } else { state.interval.writes += 1 }
            if RequestRates.isFailure(status: status) {
                if isRead { state.failures.reads += 1 } else { state.failures.writes += 1 }
            }
            if let nanoseconds { state.interval.durations.add(nanoseconds: nanoseconds) }
        }
    }

    /// Counts a request that was refused because of its head. If that is the node's fault, as when it
    /// cannot check a token without a leader, the request is a failure of the traffic too.
    func countRefused(_ head: HTTPRequestHead, status: Int) {
        count(nil, head.method, status: status, duration: nil)
        guard RequestRates.isFailure(status: status), head.method != .options,
            let (place, _) = head.withRawPath(Resource.find), RequestMetrics.isData[place]
        else { return }
        let isRead = head.method == .get || head.method == .head || place == RequestMetrics.reads
        state.withLock { state in
            if isRead { state.interval.reads += 1 } else { state.interval.writes += 1 }
            if isRead { state.failures.reads += 1 } else { state.failures.writes += 1 }
        }
    }

    /// The traffic of the last complete interval.
    package var traffic: RequestRates { state.withLock { $0.traffic } }

    /// Ends the interval for `traffic`, and begins the next one.
    package func endInterval(waiting: Int, isShedding: Bool = false) {
        state.withLock { state in
            let milliseconds = max(1, (.now - state.intervalStart).milliseconds)
            func rate(_ count: Int64) -> Int64 { (count * 1_000 + milliseconds / 2) / milliseconds }
            state.traffic.readsPerSecond = rate(state.interval.reads)
            state.traffic.writesPerSecond = rate(state.interval.writes)
            state.traffic.failedReadsPerSecond = rate(state.failures.reads)
            state.traffic.failedWritesPerSecond = rate(state.failures.writes)
            state.traffic.p50Us = state.interval.durations.percentileMicroseconds(atShare: 0.5)
            state.traffic.p99Us = state.interval.durations.percentileMicroseconds(atShare: 0.99)
            state.traffic.waiting = Int64(waiting)
            state.traffic.isShedding = isShedding
            state.interval = (0, 0, Histogram())
            state.failures = (0, 0)
            state.intervalStart = .now
        }
    }

    /// How many requests were answered since the start, and the durations of each resource that has
    /// any.
    package var totals: (answers: Int, durations: [Histogram]) {
        state.withLock { ($0.requests.reduce(0, +), $0.durations.filter { $0.count > 0 }) }
    }

    /// Counts a write. Call this when the replica reports the outcome.
    ///
    /// - Parameters:
    ///   - start: When the head of the request was complete.
    ///   - submitted: When the replica got the write.
    func countWrite(received start: Uptime, submitted: Uptime) {
        let ended = Uptime.now
        state.withLock { state in
            state.received.add(submitted - start)
            state.committed.add(ended - submitted)
        }
    }

    package func write(to text: inout PrometheusText) {
        let state = state.withLock { $0 }
        text.beginFamily("aviary_http_requests_total", "Requests answered.")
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
        text.beginFamily(
            "aviary_http_request_duration_seconds",
            "From the end of a request's head to its answer.", isHistogram: true)
        for (route, histogram) in zip(RequestMetrics.resources, state.durations)
        where histogram.count > 0 {
            text.histogram(labels: [("route", route)], histogram)
        }
        text.beginFamily(
            "aviary_write_stage_seconds",
            "Stages of a write: received (head to submission), committed (submission to outcome).",
            isHistogram: true)
        text.histogram(labels: [("stage", "received")], state.received)
        text.histogram(labels: [("stage", "committed")], state.committed)
    }
}

import HTTPServer
import Jute
import Node
import Replica
import Storage
import Synchronization
import Zab
import ZnodeTree

extension Gateway {
    /// `GET /metrics`.
    func readMetrics(_ call: Call) -> HTTPResponse {
        let status = node.status
        let tree = node.served.view()
        var text = PrometheusText()
        metrics.write(to: &text)
        if let server = serverStatistics { text.write(server) }
        writeSecurityMetrics(to: &text)
        text.write(status)
        text.write(tree)
        text.single(
            "aviary_scrubs_total", "Checks of the whole state in memory.",
            members.scrubs.load(ordering: .relaxed))
        writePeerMetrics(to: &text, status)
        if let disk = DiskSpace(of: options.cluster.dataDirectory) {
            text.family("aviary_disk_bytes", "The file system of the data directory.")
            text.sample(labels: [("kind", "total")], disk.totalBytes)
            text.sample(labels: [("kind", "free")], disk.freeBytes)
        }
        if let backups { text.write(backups.status) }
        text.single(
            "aviary_uptime_seconds", "Time since the start of the node.",
            Double((.now - startedAt).milliseconds) / 1_000)
        text.family("aviary_info", "Versions; the value is 1.")
        text.sample(
            labels: [("version", options.version)]
                + options.libraryVersions.map { ($0.name, $0.version) }, 1)
        return response(
            call, zxid: tree.lastApplied, type: "text/plain; version=0.0.4; charset=utf-8",
            Array(text.text.utf8))
    }

    private func writeSecurityMetrics(to text: inout PrometheusText) {
        text.single(
            "aviary_wrong_credentials_total", "Requests and handshakes with wrong credentials.",
            authenticator.guesses.failures.load(ordering: .relaxed))
        text.single(
            "aviary_audit_lost_lines_total", "Lines that are missing in the audit log.",
            audit.lostLines.load(ordering: .relaxed))
        text.single(
            "aviary_reload_errors_total", "Errors in changed files with certificates or tokens.",
            failedReloads.load(ordering: .relaxed))
        let expiries = options.certificateExpiries()
        if expiries.isEmpty { return }
        text.family(
            "aviary_certificate_expiry_timestamp_seconds",
            "When a certificate of this node expires.")
        for (use, time) in expiries { text.sample(labels: [("use", use)], time) }
    }

    private func writePeerMetrics(to text: inout PrometheusText, _ status: NodeStatus) {
        let peers = options.cluster.members.map(\.id).filter { $0 != node.id }
        let now = ContinuousClock.now
        let detector = members.watch.detector
        text.family("aviary_peer_up", "Whether another member is alive.")
        for peer in peers {
            text.sample(labels: [("peer", "\(peer)")], detector.health(of: peer).isUp ? 1 : 0)
        }
        text.family(
            "aviary_peer_last_contact_seconds", "Time since the last contact with another member.")
        for peer in peers {
            guard let heardAt = detector.health(of: peer).heardAt else { continue }
            text.sample(
                labels: [("peer", "\(peer)")], Double(max(0, (now - heardAt).milliseconds)) / 1_000)
        }
        text.family("aviary_peer_failures_total", "Failures of other members, by their kind.")
        for peer in peers {
            let counts = detector.counts(of: peer)
            for kind in PeerFailure.allCases {
                text.sample(
                    labels: [("peer", "\(peer)"), ("kind", kind.rawValue)], counts[kind] ?? 0)
            }
        }
        text.family("aviary_alarm", "1 for each alarm that is raised.")
        let alarms = members.alarms(status, DiskSpace(of: options.cluster.dataDirectory))
        for alarm in Alarm.allCases {
            text.sample(labels: [("alarm", alarm.rawValue)], alarms.contains(alarm) ? 1 : 0)
        }
        text.single(
            "aviary_log_slow_syncs_total",
            "Writes and syncs of the log that took longer than fsync.warningthresholdms.",
            status.slowSyncs)
        text.single(
            "aviary_clock_jumps_total", "Jumps of the wall clock.", members.watch.clock.jumps)
    }
}

extension PrometheusText {
    fileprivate mutating func write(_ server: HTTPServerStatistics) {
        single("aviary_http_connections", "Open connections.", server.connections)
        single(
            "aviary_http_connections_limit", "The largest number of open connections.",
            server.connectionLimit)
        single("aviary_http_waiting", "Requests that wait for an answer.", server.waiting)
        single(
            "aviary_http_refused_total", "Requests refused: malformed, too large or too slow.",
            server.refused)
    }

    fileprivate mutating func write(_ status: NodeStatus) {
        family("aviary_role", "1 for the node's role.")
        for role in [Status.Role.looking, .following, .leading, .observing] {
            sample(labels: [("role", role.rawValue)], status.role == role ? 1 : 0)
        }
        single(
            "aviary_synchronized", "Whether the node is synchronized with the leader.",
            status.isSynchronized ? 1 : 0)
        single("aviary_epoch", "The current epoch.", status.currentEpoch)
        let zxids = [
            ("committed", status.committed), ("logged", status.logged), ("durable", status.durable),
        ]
        family("aviary_zxid_counter", "The lower half of a zxid: served, logged, on disk.")
        for (state, zxid) in zxids { sample(labels: [("state", state)], zxid.counter) }
        family("aviary_zxid_epoch", "The upper half of a zxid: served, logged, on disk.")
        for (state, zxid) in zxids { sample(labels: [("state", state)], zxid.epoch) }
        single(
            "aviary_learners", "Servers that follow this one.",
            status.learners.count(where: \.isActive))
        single(
            "aviary_writes_pending", "Writes that wait for their transaction.",
            status.pendingWrites)
        single("aviary_writes_parked", "Writes that wait for a leader.", status.parkedWrites)
        let counters = status.counters
        single("aviary_proposals_total", "Proposals made.", counters.proposed)
        single("aviary_commits_total", "Transactions applied.", counters.committed)
        single("aviary_forwarded_total", "Writes sent to the leader.", counters.forwarded)
        single(
            "aviary_retries_total", "Writes tried again after the state had changed.",
            counters.retried)
        single("aviary_elections_total", "Elections begun.", counters.elections)
        single(
            "aviary_digest_mismatches_total",
            "Transactions whose result differs from their digest.", counters.digestMismatches)
        single(
            "aviary_repairs_total", "Times that the state was found to differ from the quorum's.",
            counters.repairs)
        single(
            "aviary_snapshots_received_total", "Whole states received from a leader.",
            counters.snapshotsReceived)
    }

    fileprivate mutating func write(_ backups: BackupSchedule.Status) {
        single("aviary_backups_total", "Scheduled backups taken.", backups.taken)
        single("aviary_backups_failed_total", "Scheduled backups that failed.", backups.failed)
        single(
            "aviary_backup_failing",
            "Whether the last scheduled backup failed, or takes longer than the interval.",
            backups.isFailing ? 1 : 0)
        single(
            "aviary_backup_time_seconds",
            "Time of the last scheduled backup, since 1970; 0 if none is known.",
            Double(backups.time) / 1_000)
        single("aviary_backup_bytes", "Size of the last scheduled backup.", backups.sizeBytes)
    }

    fileprivate mutating func write(_ tree: DataTree) {
        single("aviary_znodes", "Znodes.", tree.nodeCount)
        single("aviary_data_bytes", "Bytes of all values.", tree.dataBytes)
        single("aviary_ephemerals", "Ephemeral znodes.", tree.ephemeralCount)
        single("aviary_sessions", "Sessions, the nodes' own included.", tree.sessionCount)
        let memory = tree.memory
        family("aviary_tree_memory_bytes", "Memory of the tree.")
        sample(labels: [("kind", "records")], memory.recordBytes)
        sample(labels: [("kind", "payload")], memory.payloadBytes)
        sample(labels: [("kind", "index")], memory.indexBytes)
    }
}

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
    /// The sum of all durations. It is not an integer of nanoseconds: if thousands of slow requests
    /// were in progress all the time, such an integer could overflow after some days.
    private(set) var seconds = 0.0
    var count: Int { counts.reduce(0, +) }

    mutating func add(_ duration: Duration) {
        let nanoseconds = duration.nanoseconds
        let place = Histogram.bounds.firstIndex { nanoseconds <= $0.nanoseconds }
        counts[place ?? Histogram.bounds.count] += 1
        seconds += Double(nanoseconds) / 1e9
    }
}

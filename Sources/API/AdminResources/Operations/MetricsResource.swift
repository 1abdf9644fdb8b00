import Access
import Basics
import HTTPServer
import Jute
import Monitoring
import Node
import NodeCore
package import Pipeline
import Replica
import Storage
import Synchronization
import Zab
import ZnodeTree

/// `/metrics`.
package struct MetricsResource: Sendable {
    let node: any NodeInterface
    let context: GatewayContext
    let members: ClusterMonitor
    let metrics: RequestMetrics
    let authenticator: Authenticator
    let auditor: Auditor
    let watch: ClusterStateProvider
    let treeLimit: Int

    /// `GET /metrics`.
    package func readMetrics(_ call: Call) -> Reply {
        let status = node.status
        let tree = node.served.view()
        var text = PrometheusText()
        metrics.write(to: &text)
        if let server = context.serverStatistics { text.write(server) }
        if let clients = context.options.clientPortCounts() { text.write(clients) }
        writeSecurityMetrics(to: &text)
        text.write(status)
        let replication = members.replication
        text.singleSampleMetric(
            "aviary_ready", "Whether /readyz succeeds.",
            replication.isReady(isSynchronized: status.isSynchronized) ? 1 : 0)
        text.singleSampleMetric(
            "aviary_lag_seconds",
            "For how long the node has lacked a write that another member has applied.",
            replication.lag / .seconds(1))
        text.write(tree)
        text.singleSampleMetric(
            "aviary_tree_used_bytes", "Memory of the tree that counts for its limit.",
            tree.liveBytes)
        text.singleSampleMetric(
            "aviary_tree_limit_bytes", "Above this, writes that add data are refused.", treeLimit)
        writeQuotas(of: tree, to: &text, for: call.credentials)
        watch.meter.write(to: &text)
        text.singleSampleMetric(
            "aviary_scrubs_total", "Checks of the whole state in memory.",
            members.scrubs.load(ordering: .relaxed))
        writePeerMetrics(to: &text, status)
        if let disk = DiskSpace(of: context.options.cluster.dataDirectory) {
            text.beginFamily("aviary_disk_bytes", "The file system of the data directory.")
            text.sample(labels: [("kind", "total")], disk.totalBytes)
            text.sample(labels: [("kind", "free")], disk.freeBytes)
        }
        if let backups = members.backups { text.write(backups) }
        text.singleSampleMetric(
            "aviary_uptime_seconds", "Time since the start of the node.",
            Double((.now - context.startedAt).milliseconds) / 1_000)
        text.beginFamily("aviary_ensemble_info", "The name in the ensemble's data; the value is 1.")
        if let name = node.served.lineage?.name { text.sample(labels: [("name", name)], 1) }
        text.beginFamily("aviary_info", "Versions; the value is 1.")
        text.sample(
            labels: [("version", context.options.version)]
                + context.options.libraryVersions.map { ($0.name, $0.version) }, 1)
        return .now(
            call.response(
                zxid: tree.lastApplied, type: "text/plain; version=0.0.4; charset=utf-8",
                Array(text.text.utf8)))
    }

    /// At most 1,000 quotas, and only those of subtrees that the client may read.
    private func writeQuotas(
        of tree: DataTree, to text: inout PrometheusText, for client: Credentials
    ) {
        var rows: [(path: String, kind: String, used: Int64, limit: Int64?)] = []
        var left = 10_000
        if let top = tree.find(SystemPath.quota) {
            tree.forEachFromLeaves(to: top) { znode in
                let path = ZnodePath(
                    bytes: Array(tree.path(of: znode).bytes.dropFirst(SystemPath.quota.bytes.count))
                )
                if znode != top, client.role(at: path) >= .read,
                    let (limits, usage) = tree.quota(of: path)
                {
                    rows.append(("\(path)", "znodes", Int64(usage.count), limits.znodes))
                    rows.append(("\(path)", "bytes", Int64(usage.bytes), limits.bytes))
                }
                left -= 1
                return rows.count < 2_000 && left > 0
            }
        }
        text.beginFamily("aviary_quota_used", "What a subtree with a quota uses.")
        for row in rows { text.sample(labels: [("path", row.path), ("kind", row.kind)], row.used) }
        text.beginFamily("aviary_quota_limit", "The hard limit of a subtree.")
        for case (let path, let kind, _, let limit?) in rows {
            text.sample(labels: [("path", path), ("kind", kind)], limit)
        }
    }

    private func writeSecurityMetrics(to text: inout PrometheusText) {
        text.singleSampleMetric(
            "aviary_wrong_credentials_total", "Requests and handshakes with wrong credentials.",
            authenticator.guesses.failures.load(ordering: .relaxed))
        text.singleSampleMetric(
            "aviary_audit_lost_lines_total", "Lines that are missing in the audit log.",
            auditor.audit.lostLines.load(ordering: .relaxed))
        text.singleSampleMetric(
            "aviary_reload_errors_total", "Errors in changed files with certificates or tokens.",
            auditor.failedReloads.load(ordering: .relaxed))
        let expiries = context.options.certificateExpiries()
        if expiries.isEmpty { return }
        text.beginFamily(
            "aviary_certificate_expiry_timestamp_seconds",
            "When a certificate of this node expires.")
        for (use, time) in expiries { text.sample(labels: [("use", use)], time) }
    }

    private func writePeerMetrics(to text: inout PrometheusText, _ status: NodeStatus) {
        let peers = node.status.otherMembers
        let now = ContinuousClock.now
        let detector = members.watch.detector
        text.beginFamily("aviary_peer_up", "Whether another member is alive.")
        for peer in peers {
            text.sample(labels: [("peer", "\(peer)")], detector.health(of: peer).isUp ? 1 : 0)
        }
        text.beginFamily(
            "aviary_peer_last_contact_seconds", "Time since the last contact with another member.")
        for peer in peers {
            guard let heardAt = detector.health(of: peer).heardAt else { continue }
            text.sample(
                labels: [("peer", "\(peer)")], Double(max(0, (now - heardAt).milliseconds)) / 1_000)
        }
        text.beginFamily("aviary_peer_failures_total", "Failures of other members, by their kind.")
        for peer in peers {
            let counts = detector.failureCounts(of: peer)
            for kind in PeerFailure.allCases {
                text.sample(
                    labels: [("peer", "\(peer)"), ("kind", kind.rawValue)], counts[kind] ?? 0)
            }
        }
        text.beginFamily("aviary_alarm", "1 for each alarm that is raised.")
        let alarms = members.alarms(status, DiskSpace(of: context.options.cluster.dataDirectory))
        for alarm in Alarm.allCases {
            text.sample(labels: [("alarm", alarm.rawValue)], alarms.contains(alarm) ? 1 : 0)
        }
        let view = watch.recentClusterState(within: .seconds(1)).view
        // A held node may be unable to check the token of Prometheus.
        text.beginFamily("aviary_peer_held", "Whether another member reports that it is held.")
        for member in view.members where member.id != status.id {
            let isHeld = member.isUp && member.alarms.contains(Alarm.held.rawValue)
            text.sample(labels: [("peer", "\(member.id)")], isHeld ? 1 : 0)
        }
        text.beginFamily("aviary_findings", "Mistakes in the set-up of any member, by their kind.")
        for kind in Finding.Kind.allCases {
            text.sample(labels: [("kind", kind.rawValue)], view.findings.count { $0.kind == kind })
        }
        for kind in ClientNotice.Kind.allCases {
            text.sample(
                labels: [("kind", kind.rawValue)], view.clientNotices.count { $0.kind == kind })
        }
        for kind in MemberSetUp.Remark.Kind.allCases {
            text.sample(
                labels: [("kind", kind.rawValue)], view.remarks.count { $0.remark.kind == kind })
        }
        text.singleSampleMetric(
            "aviary_log_slow_syncs_total",
            "Writes and syncs of the log that took longer than fsync.warningthresholdms.",
            status.slowSyncs)
        text.singleSampleMetric(
            "aviary_clock_jumps_total", "Jumps of the wall clock.", members.watch.clock.jumps)
    }
}

extension PrometheusText {
    fileprivate mutating func write(_ server: HTTPServerStatistics) {
        singleSampleMetric("aviary_http_connections", "Open connections.", server.connections)
        singleSampleMetric(
            "aviary_http_connections_limit", "The largest number of open connections.",
            server.connectionLimit)
        singleSampleMetric(
            "aviary_http_waiting", "Requests that wait for an answer.", server.waiting)
        singleSampleMetric(
            "aviary_http_refused_total", "Requests refused: malformed, too large or too slow.",
            server.refused)
        beginFamily(
            "aviary_http_shed_total",
            "Connections closed before the TLS handshake: the client had left, or the node was behind."
        )
        sample(labels: [("reason", "abandoned")], server.shedAbandoned)
        sample(labels: [("reason", "late")], server.shedLate)
    }

    fileprivate mutating func write(_ status: NodeStatus) {
        beginFamily("aviary_role", "1 for the node's role.")
        for role in [Status.Role.looking, .following, .leading, .observing] {
            sample(labels: [("role", role.rawValue)], status.role == role ? 1 : 0)
        }
        singleSampleMetric(
            "aviary_synchronized", "Whether the node is synchronized with the leader.",
            status.isSynchronized ? 1 : 0)
        singleSampleMetric("aviary_epoch", "The current epoch.", status.currentEpoch)
        let zxids = [
            ("committed", status.committed), ("logged", status.logged), ("durable", status.durable),
        ]
        beginFamily("aviary_zxid_sequence", "The lower half of a zxid: served, logged, on disk.")
        for (state, zxid) in zxids { sample(labels: [("state", state)], zxid.counter) }
        beginFamily("aviary_zxid_epoch", "The upper half of a zxid: served, logged, on disk.")
        for (state, zxid) in zxids { sample(labels: [("state", state)], zxid.epoch) }
        singleSampleMetric(
            "aviary_learners", "Servers that follow this one.",
            status.learners.count(where: \.isActive))
        singleSampleMetric(
            "aviary_writes_pending", "Writes that wait for their transaction.",
            status.pendingWrites)
        beginFamily("aviary_log_sync_seconds", "Time of each sync of the log.", isHistogram: true)
        histogram(labels: [], status.syncTimes)
        singleSampleMetric(
            "aviary_writes_parked", "Writes that wait for a leader.", status.parkedWrites)
        let counters = status.counters
        singleSampleMetric("aviary_proposals_total", "Proposals made.", counters.proposed)
        singleSampleMetric("aviary_commits_total", "Transactions applied.", counters.committed)
        singleSampleMetric(
            "aviary_forwarded_total", "Writes sent to the leader.", counters.forwarded)
        singleSampleMetric(
            "aviary_retries_total", "Writes tried again after the state had changed.",
            counters.retried)
        singleSampleMetric("aviary_elections_total", "Elections begun.", counters.elections)
        singleSampleMetric(
            "aviary_digest_mismatches_total",
            "Transactions whose result differs from their digest.", counters.digestMismatches)
        singleSampleMetric(
            "aviary_repairs_total", "Times that the state was found to differ from the quorum's.",
            counters.repairs)
        singleSampleMetric(
            "aviary_snapshots_received_total", "Whole states received from a leader.",
            counters.snapshotsReceived)
    }

    fileprivate mutating func write(_ schedule: BackupSchedule) {
        let backups = schedule.status
        singleSampleMetric(
            "aviary_backup_interval_seconds", "The setting backup.interval.",
            schedule.interval / .seconds(1))
        singleSampleMetric("aviary_backups_total", "Scheduled backups taken.", backups.taken)
        singleSampleMetric(
            "aviary_backups_failed_total", "Scheduled backups that failed.", backups.failed)
        singleSampleMetric(
            "aviary_backup_failing",
            "Whether the last scheduled backup failed, or takes longer than the interval.",
            backups.isFailing ? 1 : 0)
        singleSampleMetric(
            "aviary_backup_time_seconds",
            "Time of the last scheduled backup, since 1970; 0 if none is known.",
            Double(backups.time) / 1_000)
        singleSampleMetric(
            "aviary_backup_bytes", "Size of the last scheduled backup.", backups.sizeBytes)
    }

    fileprivate mutating func write(_ tree: DataTree) {
        singleSampleMetric("aviary_znodes", "Znodes.", tree.nodeCount)
        singleSampleMetric("aviary_data_bytes", "Bytes of all values.", tree.dataBytes)
        singleSampleMetric("aviary_ephemerals", "Ephemeral znodes.", tree.ephemeralCount)
        singleSampleMetric(
            "aviary_sessions", "Sessions, the nodes' own included.", tree.sessionCount)
        let memory = tree.memory
        beginFamily("aviary_tree_memory_bytes", "Memory of the tree.")
        sample(labels: [("kind", "records")], memory.recordBytes)
        sample(labels: [("kind", "payload")], memory.payloadBytes)
        sample(labels: [("kind", "index")], memory.indexBytes)
    }
}

extension PrometheusText {
    fileprivate mutating func write(_ clients: ClientPortCounts) {
        singleSampleMetric(
            "aviary_client_connections", "Connections of ZooKeeper's clients.", clients.connections)
        singleSampleMetric(
            "aviary_client_watches", "Watches of ZooKeeper's clients.", clients.watches)
        singleSampleMetric(
            "aviary_client_packets_total", "Packets from ZooKeeper's clients.", clients.packets)
        singleSampleMetric(
            "aviary_client_memory_bytes", "Requests, replies and watches of ZooKeeper's clients.",
            clients.memoryBytes)
    }
}

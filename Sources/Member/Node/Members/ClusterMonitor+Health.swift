import Basics
import History
package import JSON
package import Jute
package import Monitoring
package import NodeCore
import PeerTransport
import Replica
import Storage
import Synchronization
import Zab
import ZnodeTree

extension ClusterMonitor {
    /// Updates the health of the other members, and logs what has changed.
    package func updateHealth() {
        let status = node.status
        noteMembersWithoutHTTP(connected: status.connected)
        let reports = datedReports
        let addresses = lastKnown.addresses
        let others = Set(status.otherMembers).union(reports.keys).subtracting([node.id])
        var evidence: [PeerID: PeerEvidence] = [:]
        for peer in others {
            evidence[peer] = self.healthEvidence(
                of: peer, status, reports, hasAddress: addresses[peer] != nil)
        }
        let (lines, lost) = watch.checkHealth(
            evidence, status, offsets: reports.values.compactMap(\.clockOffset))
        for line in lines { node.recovery.warn(line) }
        for peer in lost { poller.pollSoon(peer) }
        updateLag(status, reports: reports)
    }

    private func healthEvidence(
        of peer: PeerID, _ status: NodeStatus, _ reports: [PeerID: DatedReport], hasAddress: Bool
    ) -> PeerEvidence {
        var evidence = PeerEvidence(
            isRefused: poller.reports[peer]?.isRefused ?? false, hasAddress: hasAddress,
            isConnected: status.connected.contains(peer),
            givenUpAt: status.silentLeaders[peer].map { .init(nodeTime: $0) })
        // Usually, followers send each other no messages. If HTTP does not work either, an open
        // connection is the only sign that the member runs. But the connection also stays open if
        // the member hangs. So a leader whose heartbeats have stopped must send a message first.
        // And a leader does not need this sign, because its learners answer its PINGs.
        let isGivenUp = status.silentLeaders[peer].map { $0 >= status.heardAt[peer] ?? $0 } ?? false
        let isLeading = status.role == .leading
        if reports[peer] == nil, evidence.isConnected, !isGivenUp, !isLeading {
            evidence.heardAt = .now
        }
        evidence.heardAt = [
            evidence.heardAt, reports[peer]?.receivedAt,
            status.heardAt[peer].map { .init(nodeTime: $0) },
        ]
        .compactMap { $0 }.max()
        // The other members know only that their connections to a ZooKeeper server are open.
        if isLeading, !hasAddress { return evidence }
        for (interceptor, dated) in reports where interceptor != peer && dated.isFresh {
            guard let told = dated.report.peers[peer], told.isUp, let ago = told.lastContact
            else { continue }
            let heard = dated.receivedAt - ago
            evidence.heardByOthersAt = max(evidence.heardByOthersAt ?? heard, heard)
            if let ago = told.hears[node.id] {
                let heardUs = dated.receivedAt - ago
                evidence.heardUsAt = max(evidence.heardUsAt ?? heardUs, heardUs)
            }
        }
        if let own = reports[peer], own.isFresh, let told = own.report.peers[node.id] {
            // If this node has just started, the member may not have heard it yet, or may still
            // report it as gone. These two cases do not show that messages to the member are lost.
            evidence.isDeaf =
                !told.isUp && told.failure != nil && told.failure != PeerFailure.gone.rawValue
        }
        return evidence
    }

    private func noteMembersWithoutHTTP(connected: Set<PeerID>) {
        let peers = poller.reports.filter { $0.value.isRefused && connected.contains($0.key) }.keys
        withoutHTTPSince.withLock { since in
            since = Dictionary(uniqueKeysWithValues: peers.map { ($0, since[$0] ?? .now) })
        }
    }

    /// The members that have an open election connection, but refuse HTTP.
    package var withoutHTTP: Set<PeerID> {
        // A node that starts or stops is also without HTTP, but not for as long as two polls.
        let limit = options.quorumTimeout / 2
        return Set(withoutHTTPSince.withLock { $0 }.filter { .now - $0.value > limit }.keys)
    }

    /// The last report of each member, unless a ZooKeeper server has taken the member's place.
    package var datedReports: [PeerID: DatedReport] {
        let limit = options.quorumTimeout
        let replaced = withoutHTTP
        var found: [PeerID: DatedReport] = [:]
        for (peer, report) in poller.reports where !replaced.contains(peer) {
            guard let receivedAt = report.receivedAt, let told = parsedReport(report, of: peer)
            else {
                continue
            }
            found[peer] = DatedReport(
                report: told, poll: report, receivedAt: receivedAt,
                isFresh: .now - receivedAt < limit)
        }
        return found
    }

    /// The recent reports, if they certainly come from these members.
    package var provenReports: [PeerID: PeerReport] {
        datedReports.filter { $0.value.isFresh && $0.value.poll.isProven }.mapValues(\.report)
    }

    package func pollAllSoon() { node.status.otherMembers.forEach(poller.pollSoon) }

    /// Parses a report. The result is kept, because each report is needed several times.
    func parsedReport(_ report: PeerPoller.Report, of peer: PeerID) -> PeerReport? {
        parsedReports.withLock { parsed in
            if let known = parsed[peer], known.receivedAt == report.receivedAt {
                return known.report
            }
            var told = report.body.flatMap { PeerReport($0, of: peer) }
            // Ignore digests and history in an unsigned report. Forged ones could start a repair or
            // a redirect.
            if !report.isProven {
                told?.digests = [:]
                told?.history = nil
                // These admit web pages, and give an administrator commands to run.
                told?.setUp?.webURLs = []
                told?.setUp?.remarks = []
            }
            parsed[peer] = ParsedReport(receivedAt: report.receivedAt, report: told)
            return told
        }
    }

    /// Writes the health of the other members, as `peers` of `/v1/node`. Each member uses the
    /// `peers` of all other members to find out whether a silent member still runs.
    package func writeHealth(to json: inout JSONWriter) {
        let reports = datedReports
        let now = ContinuousClock.now
        let (ensemble, members) = (node.served.lineage?.name, node.status.membership)
        json.member("instance", instance)
        json.member("polls", poller.begun)
        json.member(
            "electionAddress",
            ifPresent: members[node.id]?.electionAddress.description)
        json.objects("peers", elements: node.status.otherMembers) { json, peer in
            let health = watch.detector.health(of: peer)
            json.member("id", peer)
            json.member("up", health.isUp)
            json.member("failure", health.failure?.rawValue)
            json.member("lastContactMs", health.heardAt.map { max(0, (now - $0).milliseconds) })
            if let told = reports[peer], told.isReachable, told.poll.isProven, ensemble != nil,
                told.report.ensemble == ensemble, members[peer].map(told.report.isFrom) == true,
                let found = told.report.instance
            {
                json.member("instance", found)
                json.member("poll", told.poll.number)
                if members.version > .zero {
                    json.member(
                        "electionAddress", ifPresent: members[peer]?.electionAddress.description)
                }
            }
            json.array("hears") { json in
                guard let told = reports[peer], told.isFresh else { return }
                let age = now - told.receivedAt
                for (other, state) in told.report.peers.sorted(by: { $0.key < $1.key }) {
                    guard state.isUp, let ago = state.lastContact else { continue }
                    json.object { json in
                        json.member("id", other)
                        json.member("lastContactMs", (ago + age).milliseconds)
                    }
                }
            }
        }
    }

    package func alarms(_ status: NodeStatus, _ disk: DiskSpace?) -> [Alarm] {
        let clock = watch.clock
        var alarms: [Alarm] = []
        if backups?.status.isFailing == true { alarms.append(.backupFailed) }
        if status.counters.unrepairedMismatches > 0 { alarms.append(.digestMismatch) }
        if status.protocolStatus.hold != nil { alarms.append(.held) }
        if case .mayHaveLost = status.integrity { alarms.append(.lostData) }
        if !status.strangers.isEmpty { alarms.append(.stranger) }
        if status.isOutOfSpace { alarms.append(.noSpace) }
        if status.hasDiskFailed { alarms.append(.diskFailed) }
        if status.hasLostFiles { alarms.append(.filesLost) }
        let repair = repair.withLock { $0 }
        switch repair.verdict {
        case .same, .outvotes: if repair.isMemoryDamaged { alarms.append(.digestDiffers) }
        case .outvoted, .undecided: alarms.append(.digestDiffers)
        }
        if disk?.isLow == true { alarms.append(.diskLow) }
        if status.isDiskSlow { alarms.append(.slowDisk) }
        if clock.hasJumped(within: options.alarmTime, now: .now) { alarms.append(.clockJump) }
        if clock.isSkewed { alarms.append(.clockSkew) }
        if node.history.isMissingPart { alarms.append(.historyLost) }
        return alarms
    }

    /// False during a clock alarm. Nothing may then be deleted because of its age.
    package var isClockTrusted: Bool {
        var clock = watch.clock
        // The clock may have jumped since the last regular look.
        _ = clock.detectJump(wall: .milliseconds(node.wallClock), steady: .now)
        return !clock.isSkewed && !clock.hasJumped(within: options.alarmTime, now: .now)
    }
}

/// The last result of `ClusterMonitor.parsedReport`.
struct ParsedReport {
    var receivedAt: ContinuousClock.Instant?
    /// Nil if the answer is not a report of this member.
    var report: PeerReport?
}

package struct DatedReport {
    package var report: PeerReport
    var poll: PeerPoller.Report
    package var receivedAt: ContinuousClock.Instant
    package var isFresh: Bool

    /// Whether the last poll has succeeded.
    package var isReachable: Bool { poll.isReachable }

    /// The least time by which the member's clock is ahead of this node's clock; negative if the
    /// member's clock is behind. The exact difference is unknown, because the member read its clock
    /// at some moment between request and answer.
    var clockOffset: Duration? {
        guard isFresh, let time = report.time, let asked = poll.askedAtWallClock,
            let answered = poll.receivedAtWallClock, answered >= asked
        else { return nil }
        if time > answered { return time - answered }
        return time < asked ? time - asked : .zero
    }
}

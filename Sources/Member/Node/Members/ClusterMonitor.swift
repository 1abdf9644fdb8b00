import Basics
import History
package import Jute
package import Monitoring
import NodeCore
package import PeerTransport
import Replica
package import Storage
package import Synchronization
import Zab
package import ZnodeTree

/// What this node knows about the other members, from HTTP and from the protocol: their health,
/// whether they have the same state, and which part of the history they have.
///
/// ZAB does not use this information.
package final class ClusterMonitor: Sendable {
    package struct Options: Sendable {
        /// `syncLimit` ticks. Every failure is detected within this time. If a node has had no
        /// quorum for a longer time, it counts as stranded.
        package var quorumTimeout = Duration.seconds(10)
        /// How often the digest of the whole state is computed again (`recovery.scrub`).
        package var scrubInterval = Duration.seconds(600)
        /// How long an alarm stays visible after a jump of the clock (`cluster.alarmTime`).
        package var alarmTime = Duration.seconds(60)
        /// The directory whose free space is reported.
        package var dataDirectory = "."
        /// Nil if the members do not use TLS.
        package var tls: MemberTLS?

        package init() {}
    }

    let node: any NodeInterface
    let options: Options
    package let backups: BackupSchedule?
    let poller: PeerPoller
    let client: PeerClient
    package let watch: PeerMonitor
    let repair: Mutex<StateRepairPolicy>
    let replicationLag: Mutex<ReplicationLag> = Mutex(ReplicationLag())
    /// How often the digest of the whole state was computed again.
    package let scrubs = Atomic(0)
    private let knownDamagedViews = Atomic(0)
    let lastKnown = LastKnownMembers()
    let startedAt = ContinuousClock.now
    let historyFetcher: HistoryFetcher
    /// The replaced member that stays until this node has its history.
    let awaitedMember: Mutex<PeerID?> = Mutex(nil)
    /// The announcements are needed many times a second, and they rarely change.
    private let parsedAnnouncements = Mutex<[PeerID: (data: [UInt8], value: NodeAnnouncement?)]>([:]
    )
    let parsedReports = Mutex<[PeerID: ParsedReport]>([:])
    /// Since when a member has had an open election connection while its HTTP port was closed.
    let withoutHTTPSince = Mutex<[PeerID: ContinuousClock.Instant]>([:])
    /// Tells this run of the node from all others with its number.
    let instance: String = hexadecimal(UInt64.random(in: .min ... .max))
    let copyCheck: Mutex<CopyCheck>
    private let tasks = PeriodicTasks()

    /// - Parameters:
    ///   - node: This node.
    ///   - options: The configuration of the ensemble.
    ///   - backups: The scheduled backups, whose failures cause an alarm.
    package init(_ node: any NodeInterface, _ options: Options, backups: BackupSchedule? = nil) {
        self.node = node
        self.options = options
        self.backups = backups
        copyCheck = Mutex(CopyCheck(process: instance))
        repair = Mutex(StateRepairPolicy(id: node.id))
        client = PeerClient(tls: options.tls) { node.served.secrets.first }
        historyFetcher = HistoryFetcher(node.history, client: client)
        poller = PeerPoller(path: "/v1/node", detectionTime: options.quorumTimeout)
        watch = PeerMonitor(timeout: options.quorumTimeout)
    }

    func start() {
        tasks.start(pause: .seconds(1), of: self) { await $0.backfillHistory() }
        tasks.start(pause: .seconds(1), of: self) { $0.compareDigests() }
        tasks.start(pause: options.scrubInterval, of: self) { await $0.scrub() }
        tasks.start(pause: .seconds(1), of: self) { await $0.scrubIfDamageWasFound() }
        if let period = node.history.expiryPeriod {
            tasks.start(pause: period, of: self) { await $0.expireHistory() }
        }
        poller.start(
            addresses: { [weak self] in
                self.map { $0.lastKnown.merge($0.addresses, members: $0.node.status.otherMembers) }
                    ?? [:]
            },
            isInHurry: { [weak self] in
                guard let self else { return false }
                return self.lastKnown.isRoleUnstable(self.node.roleSummary.role)
                    || self.watch.detector.suspectsFailure
            },
            client: client)
    }

    func stop() async {
        await tasks.stop()
        await poller.stop()
        client.close()
    }

    // MARK: Addresses

    /// The addresses that the other members publish, as URLs.
    var addresses: [PeerID: String] {
        var addresses: [PeerID: String] = [:]
        let announcements = node.served.read { self.announcements(in: $0) }
        for (id, announcement) in announcements where id != node.id {
            addresses[id] = url(of: id, announcement)
        }
        return addresses
    }

    /// What the members publish about themselves.
    package func announcements(in tree: borrowing DataTree) -> [PeerID: NodeAnnouncement] {
        guard let parent = tree.find(SystemPath.nodes) else { return [:] }
        let known = parsedAnnouncements.withLock { $0 }
        var found: [PeerID: (data: [UInt8], value: NodeAnnouncement?)] = [:]
        for (name, znode) in tree.namedChildren(of: parent).prefix(1_000) {
            guard let id = PeerID(String(decoding: name, as: UTF8.self)),
                let data = tree.data(of: znode)
            else { continue }
            found[id] = known[id]?.data == data ? known[id] : (data, NodeAnnouncement(data))
        }
        parsedAnnouncements.withLock { $0 = found }
        return found.compactMapValues(\.value)
    }

    /// The URL of a member's HTTP port, such as `https://10.0.0.1:7181`.
    package func url(of id: PeerID, _ announcement: NodeAnnouncement) -> String {
        (announcement.hasTLS ? "https://" : "http://") + reachableAddress(announcement.http, id)
    }

    /// A member's HTTP address in a form that other machines can use. The host `0.0.0.0` is
    /// replaced, because another machine would understand it as its own address.
    package func reachableAddress(_ http: String, _ id: PeerID) -> String {
        for wildcard in ["0.0.0.0:", "[::]:"] where http.hasPrefix(wildcard) {
            guard let host = node.status.membership[id]?.host,
                let port = Int(http.dropFirst(wildcard.count))
            else { return http }
            return HostPort(host: host, port: port).description
        }
        return http
    }
}

// Members that have applied the same transactions must have the same state. If their states differ,
// the memory, the disk or the program of a member has an error. So members compare their states all
// the time.

extension ClusterMonitor {
    /// Compares this node's digests with the other members' digests. If a quorum has a different
    /// state, starts a repair.
    func compareDigests() {
        let status = node.status
        guard status.isSynchronized else { return }
        let own = node.digests
        let others = datedReports.filter(\.value.poll.isReachable).mapValues {
            StateRepairPolicy.Report(
                digests: $0.report.digests, isSynchronized: $0.report.isSynchronized)
        }
        let (former, action, verdict) = repair.withLock {
            (
                $0.verdict,
                $0.compare(own, with: others, quorum: status.quorum, now: monotonicMillis()),
                $0.verdict
            )
        }
        switch verdict {
        case .undecided(let zxid) where verdict != former:
            node.recovery.warn("states differ at \(zxid), and no quorum agrees on one")
        case .outvotes(let peers) where verdict != former:
            node.recovery.warn("the state of \(peers.listed) differs from a quorum's")
        default: break
        }
        switch action {
        case .takeLeadersState(let reason):
            node.distrust("\(reason): getting the leader's state")
        case .restart(let reason):
            node.recovery.warn("\(reason): restarting with the state on the disk")
            node.recovery.restartNow()
        case nil: break
        }
    }

    /// Computes the digest of the whole state again, and compares it with the stored digest, which
    /// is updated at every write. Only this comparison finds damaged memory in znodes that are
    /// never written.
    func scrub() async {
        let view = node.served.view()
        let isIntact = await Task.detached(priority: .utility) {
            view.recomputedDigest() == view.digest
        }.value
        let wasDamaged = repair.withLock { exchange(&$0.isMemoryDamaged, with: !isIntact) }
        if !isIntact, !wasDamaged {
            node.recovery.warn("the state in memory is damaged, at \(view.lastApplied)")
        }
        scrubs.add(1, ordering: .relaxed)
    }

    /// A damaged state gets no snapshot, so the log could fill the disk before the next scrub. Known
    /// damage is checked again too, because a repair may have replaced the state meanwhile.
    private func scrubIfDamageWasFound() async {
        let count = node.status.damagedViews
        let isNew = knownDamagedViews.exchange(count, ordering: .relaxed) != count
        if isNew || repair.withLock({ $0.isMemoryDamaged }) { await scrub() }
    }
}

/// What a node remembers between two polls: when its own role last changed, and the addresses of
/// the other members. It remembers an address even after the znode with this address was deleted.
final class LastKnownMembers: Sendable {
    private struct State {
        var addresses: [PeerID: String] = [:]
        var role: Status.Role?
        var changedAt = ContinuousClock.now
    }

    private let state = Mutex(State())

    private static let unsettledTime = Duration.seconds(10)

    var addresses: [PeerID: String] { state.withLock { $0.addresses } }

    /// - Parameters:
    ///   - addresses: The addresses that are published now.
    ///   - members: The other members.
    /// - Returns: These addresses, and the last known address of each member that publishes no
    ///   address now.
    func merge(_ addresses: [PeerID: String], members: [PeerID]) -> [PeerID: String] {
        state.withLock { state in
            state.addresses = state.addresses.filter { members.contains($0.key) }
                .merging(addresses) { _, new in new }
            return state.addresses
        }
    }

    /// Whether the role changed a short time ago, or the node looks for a leader.
    func isRoleUnstable(_ role: Status.Role) -> Bool {
        state.withLock { state in
            if state.role != role {
                state.role = role
                state.changedAt = .now
            }
            return role == .looking
                || ContinuousClock.now - state.changedAt < LastKnownMembers.unsettledTime
        }
    }
}

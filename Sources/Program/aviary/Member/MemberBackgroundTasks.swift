import Gateway
import Logging
import Monitoring
import Node
import SetUp
import Settings
import Synchronization

/// What a member does besides serving: backups, and regular looks at its files and at the other members.
/// It adds what it finds to the member's report.
final class MemberBackgroundTasks: Sendable {
    let members: ClusterMonitor
    let leaderHandover: LeaderHandover
    private let data: MemberData
    private let logger: Logger
    private let backups: MemberBackups?
    private let prober: PortProber?
    private let declared: BootstrapMonitor?
    private let losses: LostWritesMonitor
    private let isCopy: Atomic<Bool> = Atomic(false)
    private let tasks: PeriodicTasks = PeriodicTasks()

    init(
        _ data: MemberData, _ declaration: DeclaredSettings?, options: ClusterMonitor.Options,
        logger: Logger
    ) {
        self.data = data
        self.logger = logger
        backups = MemberBackups(
            data.configuration, of: data.node, from: data.snapshots, logger: logger)
        members = ClusterMonitor(data.node, options, backups: backups?.schedule)
        leaderHandover = LeaderHandover(
            data.node, members, isPreferred: data.configuration.ensemble.isPreferredLeader,
            logger: logger)
        if data.managed != nil, let tls = data.security.members {
            prober = PortProber(data.node, members, tls: tls)
        } else {
            prober = nil
        }
        declared = BootstrapMonitor(
            declaration: declaration, managed: data.managed, node: data.node, members: members,
            logger: logger)
        losses = LostWritesMonitor(dataDirectory: data.configuration.dataDirectory, logger: logger)
    }

    var report: MemberSetUp {
        var report = data.configuration.setUpReport(adding: data.security.setUp)
        report.ports = prober?.report
        report.remarks += losses.remarks + (backups?.remarks ?? []) + (declared?.remarks ?? [])
        return report
    }

    /// Why this node must not start again.
    var removalReason: RemovalReason? {
        data.managed?.removalReason() ?? (isCopy.load(ordering: .relaxed) ? .copy : nil)
    }

    /// Asks the other members whether they still want this one, and whether it runs elsewhere.
    func requireStillMember() async throws(RemovalReason) {
        async let runsElsewhere = members.isCopyAtStart()
        await shakeHands()
        isCopy.store(await runsElsewhere, ordering: .relaxed)
        if let removalReason { throw removalReason }
    }

    private func shakeHands() async {
        guard let managed = data.managed, let tls = data.security.members else { return }
        async let handshakes = managed.handshakeWithOthers(of: data.node, with: tls)
        await declared?.checkForConflictingEnsemble()
        _ = await handshakes
        managed.saveRemovalReason(logger: logger)
    }

    /// - Returns: The task of the scheduled backups, which the caller must cancel.
    func start(
        _ maintenance: MembershipMaintenance?, _ gateway: Gateway,
        onRestart: @escaping @Sendable () -> Void
    ) -> Task<Void, Never>? {
        tasks.start(pause: .seconds(1), of: gateway) { [data, losses, logger] gateway in
            data.managed?.updateLineage(from: data.node)
            data.security.reload(for: gateway, logger: logger)
            losses.scan()
            // The request that has removed this node may still wait for its answer.
            if data.managed?.removalReason(grace: .milliseconds(1_500)) != nil { onRestart() }
        }
        let revocations = LostRevocations(node: data.node, logger: logger)
        tasks.start(pause: .milliseconds(500), of: losses) {
            let folders = $0.found
            if await revocations.repeatAll(in: folders) { $0.announce(folders) }
        }
        tasks.start(pause: .milliseconds(250), of: self) {
            guard $0.members.isCopy else { return }
            $0.isCopy.store(true, ordering: .relaxed)
            onRestart()
        }
        tasks.start(pause: .seconds(1), of: leaderHandover) { await $0.reviewSuccessors() }
        if let declared {
            tasks.start(pause: .seconds(2), of: gateway) { _ in
                declared.adoptRenewedAuthority()
                await declared.checkForConflictingEnsemble()
            }
            let journal = SetUpJournal(MemberFiles(in: data.configuration.dataDirectory))
            tasks.start(pause: .milliseconds(500), of: gateway) { _ in
                // `aviary restore` waits for the data, and reports a lock that cannot be examined.
                if (try? journal.isLocked()) == true { onRestart() }
            }
        }
        if let maintenance {
            tasks.start(pause: .milliseconds(500), of: gateway) { _ in await maintenance.perform() }
        }
        if let prober {
            tasks.start(pause: .milliseconds(500), of: gateway) { [data] _ in
                if await prober.run() { data.managed?.recordRemoval() }
            }
        }
        do {
            if let caller = try OldMemberCaller(data) {
                tasks.start(pause: .seconds(1), of: gateway) { _ in await caller.run() }
            }
        } catch {
            logger.error("this node cannot call the members that it has replaced: \(error)")
        }
        return backups.map { backups in Task { await backups.run() } }
    }

    func stop() async { await tasks.stop() }
}

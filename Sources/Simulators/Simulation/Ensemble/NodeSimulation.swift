package import Jute
import Replica
import Zab
import ZnodeTree

/// Simulates complete nodes in one thread. The nodes run the real code for the protocol, the state
/// machine, the requests and the storage. The network, the disks and the time are simulated. All
/// random choices come from one seed.
///
/// First there are many disturbances. Then a minimal quorum must make progress alone, and finally
/// all nodes must recover. `HistoryChecker` checks the guarantees that must hold at all times.
package final class NodeSimulation {
    var random: SeededGenerator
    let faults: FaultProfile
    /// The quorum of the newest committed members.
    var ensemble: EnsembleMembers
    /// Nil if the members are static.
    let memberChanges: MemberChanges?
    /// The members in the configuration of every node.
    let configuredMembers: Membership
    var committedMembers: [Zxid: Membership] = [:]
    /// The nodes that have logged each change of the members.
    var loggedChanges: [Zxid: Set<PeerID>] = [:]
    private var events = EventQueue()
    /// The nodes, in the order of their ids. The first id is 1.
    private(set) var nodes: [SimulatedNode] = []
    var network = SimulatedNetwork()
    private(set) var isChaotic = true
    /// Whether the last part of the run has begun, in which all nodes must recover.
    private(set) var haveAllComeBack = false
    private let hasWrongDigests: Bool
    private let hasKeys: Bool
    private let hasSlots: Bool
    private let hasHandovers: Bool
    private let endsWithMistakes: Bool
    private let endsWithDeletions: Bool
    private let endsWithFailingLeaders: Bool
    let hasPortClients: Bool
    /// Nil in a run whose leaders are not told to stop during the disturbances.
    private(set) var plannedStops: PlannedStops?
    /// When the port of some node first served in each epoch.
    var epochStarts: [Epoch: Int64] = [:]
    /// For each write of a `SimulatedZooKeeperClient`, the one before it on the same connection.
    var writesBefore: [ZnodePath: [Int: Int]] = [:]

    /// Not nil while a healthy quorum must work beside faulty voters.
    var lastingFaults: LastingFaultsTrial?

    /// Whether a majority has forgotten committed transactions. The history then forks, so it is no
    /// longer checked, and a node may be held.
    var hasResetMajority: Bool = false

    var historyChecker = HistoryChecker()
    var clients: [SimulatedClient] = []
    var lastAttempt = 0
    /// Clients send nothing until this time.
    var quietUntil: Int64 = 0

    /// A disk that comes from another ensemble, and the node that will get it. Nil if there is
    /// none, or if the node has already got it.
    var strangeDisk: (id: PeerID, disk: MemoryDisk)?
    /// The node that has got the disk of another ensemble.
    var stranger: PeerID?
    /// The stranger, after it has given up its data. Its earlier votes may still arrive.
    var formerStranger: PeerID?
    /// The leader of each epoch. There must never be two.
    private(set) var leaders: [Epoch: PeerID] = [:]

    /// The epochs that a server has chosen as a new leader, even if it was never established.
    private(set) var promisedEpochs: Set<Epoch> = []

    private var failure: PropertyViolation?
    package private(set) var tally = CoverageCounts()
    package private(set) var trace: [String] = []
    private let keepsTrace: Bool

    /// - Parameters:
    ///   - seed: All random choices come from it.
    ///   - strangeDisk: A disk that comes from another ensemble. During the disturbances, it
    ///     replaces the disk of the node with this id.
    ///   - keepsTrace: Whether to record what happens.
    package init(
        seed: UInt64, strangeDisk: (id: PeerID, disk: MemoryDisk)? = nil, keepsTrace: Bool = false
    ) {
        var random = SeededGenerator(seed: seed)
        faults = FaultProfile(seed: seed, using: &random)
        let several: PeerID = [3, 3, 3, 5, 5, 7].randomElement(using: &random) ?? 3
        memberChanges = strangeDisk == nil ? MemberChanges(seed: seed) : nil
        let isAlone = memberChanges.map { $0 == .anySize && seed % 2 == 1 } ?? (seed % 10 == 1)
        let voters = isAlone ? 1 : min(several, memberChanges == nil ? .max : 5)
        var observers: PeerID = random.oneIn(3) ? 1 : 0
        if memberChanges != nil { observers = MemberChanges.nodes - voters }
        configuredMembers = .simulated(
            voters: 1...voters, observers: voters + 1..<voters + 1 + observers)
        ensemble = EnsembleMembers(quorum: configuredMembers.quorum)
        self.random = random
        hasWrongDigests = voters > 1 && seed % 4 == 3 && memberChanges == nil
        hasHandovers = memberChanges != nil || (seed % 17 == 8 && strangeDisk == nil)
        endsWithMistakes = strangeDisk == nil && seed % 6 == 1
        endsWithDeletions = strangeDisk == nil && seed % 8 == 6
        endsWithFailingLeaders = seed % 16 == 10
        hasKeys = seed % 7 == 2
        hasSlots = seed % 14 == 12
        hasPortClients = seed % 9 == 0
        self.keepsTrace = keepsTrace
        self.strangeDisk = voters > 1 ? strangeDisk : nil
        nodes = (1...voters + observers).map { SimulatedNode(id: $0, environment: self) }
        clients = (0..<5).map { SimulatedClient(number: $0, hasSession: $0 < 3) }
        if [2, 3, 9].contains(seed % 19), strangeDisk == nil {
            plannedStops = PlannedStops(in: self)
        }
    }

    subscript(id: PeerID) -> SimulatedNode { nodes[Int(id) - 1] }

    var ids: [PeerID] { nodes.map(\.id) }
    /// All nodes except the one with the disk of another ensemble.
    var members: [SimulatedNode] { nodes.filter { $0.id != stranger } }
    var leader: SimulatedNode? { members.first { $0.replica?.status.role == .leading } }

    package func disk(of id: PeerID) -> MemoryDisk { self[id].disk.copy() }

    // MARK: Time and chance

    var now: Int64 { events.now }
    var wallClock: Int64 { 1_700_000_000_000 + now }

    func after(_ delay: Int64, _ event: @escaping () -> Void) {
        events.add(after: delay, event)
    }

    func randomDelay(_ maximum: Int64) -> Int64 { .random(in: 0...maximum, using: &random) }

    func mayDieInsideStep() -> Bool { isChaotic && random.oneIn(faults.deathInStepRate) }

    // MARK: Running

    /// Runs the ensemble with disturbances. Then ends them, and checks that the ensemble recovers.
    ///
    /// - Throws: The first guarantee that was broken.
    package func run() throws(PropertyViolation) {
        defer { breakReferenceCycles() }
        for node in nodes { node.start() }
        for client in clients { after(randomDelay(faults.pause)) { [self] in step(client) } }
        after(100) { [self] in readLocally() }
        after(faults.disturbanceInterval) { [self] in injectFaultsPeriodically() }
        if strangeDisk != nil { after(5_000) { [self] in swapInForeignDisk() } }
        if hasWrongDigests { planWrongDigests() }
        if faults.reserveBytes > 0 { shareFullDisksPeriodically() }
        if hasKeys { writeWithKey() }
        if hasSlots { beginSlot() }
        if hasPortClients {
            for isSteady in [false, false, true, true] {
                SimulatedZooKeeperClient(environment: self, isSteady: isSteady).step()
            }
        }
        if hasHandovers { changeMembersPeriodically() }
        plannedStops?.start()
        try run(for: faults.chaosDuration)
        if random.oneIn(4) { try loseDataDuringElection() }
        isChaotic = false
        if let quorum = memberChanges == nil ? drawQuorum() : drawQuorumOfChangedMembers() {
            try healAndIsolate(quorum)
            count(.bareQuorumWentOn)
        }
        haveAllComeBack = true
        try checkFullRecovery()
        count(.allCameBack)
        if endsWithFailingLeaders { try checkFailingLeaders() }
        if endsWithDeletions { try DeletedFilesTrial(in: self).run() }
        if endsWithMistakes { try OperatorMistakesTrial(in: self).run() }
    }

    /// Runs only one trial.
    package func run(only trial: ShortTrial) throws(PropertyViolation) {
        defer { breakReferenceCycles() }
        guard faults.hasHeartbeats || [.deletedFiles, .mistakes].contains(trial) else { return }
        isChaotic = false
        haveAllComeBack = true
        try checkProgress(of: Set(ids))
        switch trial {
        case .regions:
            try checkFewElectionsInRegions(afterCalm: 1_000)
        case .lossyLeaders:
            guard let leader = try leader(afterCalm: 11_000) else { return }
            try LossyLeaderTrial(in: self).checkWrites(ledBy: leader)
        case .failingLeaders:
            try checkFailingLeaders()
        case .slowEnsembles:
            guard let leader = try leader(afterCalm: 11_000) else { return }
            try SlowEnsembleTrial(in: self, ledBy: leader).checkToleranceOfSlowness()
        case .deletedFiles:
            try DeletedFilesTrial(in: self).run()
        case .mistakes:
            if memberChanges != nil {
                try run(for: 3_000)
                let members = Membership.simulated(
                    voters: ids.prefix(3), observers: ids.dropFirst(3))
                let version = leader?.replica?.peer.state.memberships?.committed.version
                try checkAdminWriteSucceeds(.changeMembers(to: members, expected: version ?? .zero))
            }
            try OperatorMistakesTrial(in: self).run()
        }
    }

    /// Removes everything that refers to the simulation. Otherwise its memory would never be freed.
    private func breakReferenceCycles() {
        events.removeAll()
        network = SimulatedNetwork()
        clients = []
        for node in nodes { node.stop(powerLoss: false) }
    }

    func run(for duration: Int64) throws(PropertyViolation) {
        let end = now + duration
        while let event = events.next(until: end) {
            event()
            if let failure { throw failure }
        }
    }

    private func injectFaultsPeriodically() {
        guard isChaotic else { return }
        injectFault()
        after(1 + randomDelay(2 * faults.disturbanceInterval)) { [self] in
            injectFaultsPeriodically()
        }
    }

    // MARK: Notes

    func count(_ coverageEvent: CoverageEvent) { tally[coverageEvent] += 1 }

    func addTrace(_ text: @autoclosure () -> String) {
        if keepsTrace { trace.append("\(now) \(text())") }
    }

    func fail(_ text: String) {
        addTrace("BROKEN: \(text)")
        if failure == nil { failure = PropertyViolation("at \(now) ms: \(text)") }
    }

    /// Runs a check. If it throws, the run fails.
    func runCheck(_ what: @autoclosure () -> String, _ body: () throws(PropertyViolation) -> Void) {
        if hasResetMajority { return }
        do throws(PropertyViolation) {
            try body()
        } catch {
            fail("\(what()): \(error)")
        }
    }

    // MARK: What nodes report

    func didLog(_ proposal: Proposal, at node: SimulatedNode) {
        if node.id == stranger { return }
        if proposal.isReconfig {
            loggedChanges[proposal.zxid, default: []].insert(node.id)
            injectFaultDuringReconfig(at: node)
        }
        runCheck("\(node.id) logs") { () throws(PropertyViolation) in
            try historyChecker.recordLogged(proposal.zxid, proposal.payload, at: now)
        }
    }

    func didApply(
        _ result: TxnResult, _ digest: UInt64, after last: Zxid, at node: SimulatedNode
    ) {
        if node.id == stranger { return fail("\(node.id), a stranger, applies \(result.zxid)") }
        checkLeaderIsEstablished(node)
        if isChaotic, historyChecker.last < result.zxid, random.oneIn(3),
            result.changes.contains(where: { $0.path == SystemPath.lineage })
        {
            after(0) { [self] in if isChaotic { makeFirstLeaderDistrustState(node) } }
        }
        runCheck("\(node.id) applies") { () throws(PropertyViolation) in
            let gone = try historyChecker.recordApplied(result, digest, after: last)
            try SimulatedZooKeeperClient.check(result, writesBefore)
            for _ in 0..<gone { count(.ephemeralGoneWithSession) }
        }
    }

    func didReplaceState(_ zxid: Zxid, _ digest: UInt64, at node: SimulatedNode) {
        if node.id == stranger { return }
        checkLeaderIsEstablished(node)
        runCheck("\(node.id) serves another state") { () throws(PropertyViolation) in
            try historyChecker.checkServed(zxid, digest)
        }
    }

    /// Checks that a learner serves no transactions of its leader before this leader is
    /// established. Until then, these transactions can still be lost if the leader fails.
    private func checkLeaderIsEstablished(_ node: SimulatedNode) {
        guard let uplink = node.links.uplink.flatMap({ network.connections[$0] }),
            !uplink.isUpToDate
        else { return }
        guard let epoch = uplink.epoch, leaders[epoch] == uplink.leader.id else {
            return fail("\(node.id) serves what a leader has sent that is not established")
        }
        count(.servedDuringCatchUp)
    }

    func didChangeStatus(_ status: Status, at node: SimulatedNode) {
        if let hold = status.hold, node.id != stranger, !hasResetMajority {
            fail("\(node.id) is held: \(hold)")
        }
        if status.role == .leading { promisedEpochs.insert(status.epoch) }
        guard status.isSynchronized else { return }
        switch status.synchronizedBy {
        case .diff: count(.broughtInLineByDiff)
        case .trunc: count(.broughtInLineByTrunc)
        case .snap: count(.broughtInLineBySnap)
        case nil: break
        }
        guard status.role == .leading else { return }
        count(.leaderEstablished)
        if let other = leaders.updateValue(node.id, forKey: status.epoch), other != node.id,
            !hasResetMajority
        {
            fail("\(node.id) and \(other) both lead epoch \(status.epoch)")
        }
        // Everything that the quorum has just acknowledged must be on its disks. A loss of power
        // tests this.
        if isChaotic, random.oneIn(8) {
            after(randomDelay(faults.syncDelay)) { [self] in if isChaotic { failPower() } }
        }
    }

    /// Called when a node has found out that another one belongs to a different ensemble.
    func didMeetStranger(_ one: PeerID, _ other: PeerID) {
        if stranger != one && stranger != other && formerStranger != other {
            fail("\(one) takes \(other) for a stranger")
        }
    }

    func didStart(_ node: SimulatedNode, _ integrity: LogIntegrity) {
        if case .mayHaveLost(let bound) = integrity {
            count(bound == nil ? .unboundedLossFound : .boundedLossFound)
        }
    }
}

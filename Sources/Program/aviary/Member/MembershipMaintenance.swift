import APITypes
import Access
import AdminResources
import Edits
import Gateway
import History
import Jute
import Logging
import Monitoring
import Node
import NodeCore
import Pipeline
import Replica
import Storage
import Synchronization
import TLS
import Zab
import ZnodeTree

/// What a managed member does by itself: it refuses the keys of removed members, enters its own key
/// after it has founded an ensemble, finishes its join, and stores its settings. A failed step is tried again at the next call.
final class MembershipMaintenance: Sendable {
    private let node: Node
    private let gateway: Gateway
    private let others: ClusterMonitor
    private let management: ManagedMemberInfo
    private let logger: Logger
    private let failures = Atomic(0)
    /// The versions of the list and of the members from which the refused keys were computed.
    private let reviewed = Mutex<(Int, Zxid)>((-1, .zero))
    private let handover: Mutex<HistoryHandover> = Mutex(HistoryHandover())
    private let settings: Mutex<[String: String]>

    /// Runs before the node opens its ports, so a removed member is refused from the first moment.
    init(
        node: Node, gateway: Gateway, others: ClusterMonitor, management: ManagedMemberInfo,
        logger: Logger
    ) {
        self.node = node
        self.gateway = gateway
        self.management = management
        self.logger = logger
        self.others = others
        settings = Mutex(management.settings)
        refuseRemovedKeys()
    }

    /// Called when SIGHUP has changed settings.
    func replace(settings new: [String: String]) { settings.withLock { $0 = new } }

    func perform() async {
        refuseRemovedKeys()
        let record = gateway.accessList?.members.record(of: management.key)
        if record?.stage == .joined, record?.settings == settings.withLock({ $0 }) { return }
        // An outage of this node is no reason to give up the history of another member.
        guard node.status.isSynchronized else {
            return handover.withLock { $0 = HistoryHandover() }
        }
        do throws(Problem) {
            try await takeNextStep()
        } catch {
            guard failures.add(1, ordering: .relaxed).newValue % 60 == 10 else { return }
            let task = record?.stage == .joined ? "stored its settings" : "finished its join"
            logger.warning("this node has not \(task), and keeps trying: \(error.detail)")
        }
    }

    func refuseRemovedKeys() {
        let versions = (node.served.accessVersion, node.status.membership.version)
        guard reviewed.withLock({ exchange(&$0, with: versions) }) != versions else { return }
        let registry = gateway.accessList?.members
        management.peers.setRefusedKeys(
            registry?.refusedKeys(among: node.members(in: node.served.view())) ?? [])
    }

    private func takeNextStep() async throws(Problem) {
        let tree = node.served.view()
        let members = node.members(in: tree)
        let joiner = JoinStep.Joiner(
            id: node.id, key: management.key, settings: settings.withLock { $0 },
            tokensFile: gateway.authenticator.file)
        let list = AccessList(in: tree) ?? AccessList()
        let (replaced, verdict) = decideOnReplaced(in: list.members, among: members)
        switch try JoinStep.next(
            for: joiner, list: list, members: members, keepsReplaced: verdict == .keep,
            now: node.wallClock)
        {
        case nil: break
        case .changeMembers(let new, let promoted):
            if let promoted { try requireOpenPorts(of: promoted, among: members) }
            try await submit(.changeMembers(to: new, expected: members.version))
            if promoted != nil { logger.notice("this node has joined as member \(node.id)") }
            report(verdict, on: replaced)
        case .store(let new, let tokensProblem):
            if let tokensProblem {
                logger.warning(
                    "http.tokens works only on this node, until `aviary access enable`: \(tokensProblem)"
                )
            }
            try await submit(try new.write(over: tree).write)
        }
    }

    /// The members that this node replaces, and whether they must stay for their history.
    private func decideOnReplaced(in registry: MemberRegistry, among members: Membership)
        -> (replaced: [PeerID], verdict: HistoryHandover.Verdict)
    {
        let replaced =
            registry.record(of: management.key).map {
                registry.replacedMembers(by: $0, among: members)
            } ?? []
        let situation = others.handoverSituation(replacing: replaced, among: members)
        let hasVoteMoved = replaced.allSatisfy { members[$0]?.role == .observer }
        let verdict = handover.withLock {
            $0.decide(situation, hasVoteMoved: hasVoteMoved, now: node.history.now)
        }
        others.reportAwaited(verdict == .keep && hasVoteMoved ? replaced.last : nil)
        return (replaced, verdict)
    }

    private func report(_ verdict: HistoryHandover.Verdict, on replaced: [PeerID]) {
        guard !replaced.isEmpty else { return }
        let name = "member \(Set(replaced).listed)"
        switch verdict {
        case .keep: logger.notice("\(name) stays as an observer until this node has its history")
        case .remove: logger.notice("this node has replaced \(name)")
        case .giveUp:
            others.reportStalledHandover()
            logger.warning(
                """
                this node has removed \(name) without its history up to \(node.history.floor): the fetch \
                made no progress for \(HistoryHandover.timeout.components.seconds) s
                """)
        }
    }

    /// A voter that the others cannot call counts for the quorum, but fails it in the next election.
    private func requireOpenPorts(of server: Server, among members: Membership) throws(Problem) {
        let reports = others.datedReports.filter {
            members.voters.contains($0.key) && $0.value.isReachable
        }
        if reports.isEmpty {
            throw Problem(.badMembers, "It cannot reach the HTTP port of any voter.")
        }
        let closed = PortReport.unreachablePorts(
            of: server, by: reports.map(\.value.report.setUp?.ports))
        guard closed.isEmpty else {
            throw Problem(
                .badMembers,
                "It observes until the voters can connect to \(closed.joined(separator: " and ")).")
        }
    }

    private func submit(_ write: Write) async throws(Problem) {
        switch await node.submitAsSystem(write) {
        case .committed: break
        case .refused(let refusal):
            guard case .code(let code) = refusal.reason else { throw Problem(.changeInProgress) }
            throw Problem(.matching(code) ?? .badMembers)
        default: throw Problem(.noQuorum)
        }
    }
}

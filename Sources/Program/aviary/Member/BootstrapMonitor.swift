import Access
import Jute
import Logging
import Monitoring
import Node
import NodeCore
import Pipeline
import SetUp
import Synchronization
import TLS
import Zab

/// What a running declared member watches: the other declared nodes, and the secret with the CA.
///
/// - Source: docs/internals/trust.md, "Declared members".
final class BootstrapMonitor: Sendable {
    private let declaration: DeclaredSettings
    private let managed: ManagedMember
    private let node: Node
    private let members: ClusterMonitor
    private let logger: Logger
    private let problemOfSecret: Mutex<String?> = Mutex(nil)

    /// Nil unless the member is declared.
    init?(
        declaration: DeclaredSettings?, managed: ManagedMember?, node: Node,
        members: ClusterMonitor,
        logger: Logger
    ) {
        guard let declaration, let managed else { return nil }
        self.declaration = declaration
        self.managed = managed
        self.node = node
        self.members = members
        self.logger = logger
    }

    var remarks: [MemberSetUp.Remark] {
        let status = node.status
        // Only the leader compares the list, so that each difference is named once.
        let differences =
            status.role == .leading ? Self.differences(declaration.members, status.membership) : []
        return differences + (problemOfSecret.withLock { $0 } == nil ? [] : [.init(.secretDiffers)])
    }

    static func differences(_ declared: Membership, _ committed: Membership) -> [MemberSetUp.Remark]
    {
        let missing = declared.servers.filter { committed[$0.id] == nil }
        let surplus = committed.servers.filter { declared[$0.id] == nil }
        return missing.map { .init(.declaredNoMember, $0.host) }
            + surplus.map { .init(.memberNotDeclared, "\($0.id)") }
    }

    func adoptRenewedAuthority() {
        let problem = declaration.adoptRenewedAuthority(
            logger: logger, onRenewal: managed.authority.renew)
        guard problemOfSecret.withLock({ exchange(&$0, with: problem) }) != problem, let problem
        else { return }
        logger.warning("a node that loses its data cannot come back: \(problem)")
    }

    /// Dismisses this member if its ensemble must give way to another one.
    func checkForConflictingEnsemble() async {
        guard !areAllPresent, declaration.members[node.id] != nil else { return }
        do {
            // A node of another ensemble that returns during a survey answers up to 2 s later than
            // the others, which may have become a majority meanwhile. So a second survey must
            // agree.
            for _ in 0..<2 { guard try await mustYield() else { return } }
            logger.warning(
                "other declared nodes have an ensemble from another restore, so this node joins that one"
            )
            managed.peers.markSuperseded(to: .proven)
        } catch {
            logger.warning("this node cannot ask the other declared nodes: \(error)")
        }
    }

    private func mustYield() async throws -> Bool {
        managed.updateLineage(from: node)
        guard let own = managed.management.bootstrapStatus(with: node.status),
            let ensemble = own.ensemble
        else { return false }
        return try await declaration.survey(own: own).ensembleConflict.mustYield(ensemble)
    }

    /// Whether each declared node answers as a member of this generation.
    private var areAllPresent: Bool {
        let reports = members.datedReports
        return declaration.members.servers.allSatisfy {
            $0.id == node.id || reports[$0.id]?.isReachable == true
        }
    }
}

import APITypes
import Access
import Jute
import Node
import Replica
import Synchronization
import ZnodeTree

/// Keeps a client from renewing locks and ephemerals in a subtree that was taken away from it.
final class SessionRights: Sendable {
    private struct Use: Hashable {
        let session: SessionID
        let proof: Principal.Proof
    }

    private static let maxRemembered: Int = 50_000
    /// The rights with which each use was allowed. With them, the client can add no ephemeral
    /// elsewhere, so a session is searched only once.
    private let allowed: Mutex<[Use: Principal]> = Mutex([:])

    /// Refuses the use of a session that has an ephemeral where the client may not write.
    func require(_ session: SessionID, _ call: Call) throws(Problem) {
        guard let principal = call.credentials.principal, call.credentials.role(at: .root) < .write
        else { return }
        let use = Use(session: session, proof: principal.proof)
        if allowed.withLock({ $0[use] == principal }) { return }
        let tree = call.context.node.served.view()
        guard tree.timeout(of: session) != nil else { return }
        guard tree.ephemerals(of: session).allSatisfy({ call.credentials.role(at: $0) >= .write })
        else {
            throw Problem(
                .forbidden,
                """
                The session has a lock or an ephemeral outside the subtrees that you may write. \
                Close it, and open a new one.
                """)
        }
        allowed.withLock { allowed in
            if allowed.count >= Self.maxRemembered { allowed = [:] }
            allowed[use] = principal
        }
    }
}

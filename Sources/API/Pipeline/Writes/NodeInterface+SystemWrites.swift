import Jute
import Node
package import Replica
import ZnodeTree

extension NodeInterface {
    /// Submits a write of this node itself, which may change the access list.
    package func submitAsSystem(_ write: Write) async -> WriteOutcome {
        let caller = Caller(identities: [
            Identity(scheme: "super", id: ""), AccessZnode.systemIdentity,
        ])
        return await awaitCompletion(orIfDropped: .unavailable(.stopping)) {
            submit(write, caller, timeout: .seconds(1), complete: $0)
        }
    }
}

/// Why a node is no longer a member.
///
/// - Source: docs/internals/trust.md, "Members that must stay out".
package enum RemovalReason: String, Error, CustomStringConvertible {
    case removed
    case replaced
    /// See `PeerRules.Successor.possible`. It is not saved.
    case perhapsReplaced
    /// Another process runs under this node's number, managed or not. It is not saved.
    case copy

    package var description: String {
        if self == .copy {
            return """
                the other members reach another process under this node's number, so this machine has a copy \
                of a member's data, and serves no clients. See "A machine was cloned" in \
                docs/operations/recovery.md. If this machine is to take the other one's place, stop that one, \
                and restart this node
                """
        }
        let cause =
            self == .removed
            ? "this node was removed from the ensemble"
            : "a restored ensemble has replaced that of this node"
        return """
            \(cause), so this node serves no clients. Its data are kept. To use this machine again, run \
            `aviary invite` on a member, and its line here. If no member is left, use `aviary restore`
            """
    }
}

/// Why a managed node is no longer a member.
///
/// - Source: docs/internals/trust.md, "Members that must stay out".
package enum RemovalReason: String, Error, CustomStringConvertible {
    case removed
    case replaced
    /// See `PeerRules.Successor.possible`. It is not saved.
    case perhapsReplaced

    package var description: String {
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

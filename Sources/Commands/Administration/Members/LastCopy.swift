import JSON
import Jute

/// Finds out whether a member that leaves has history that no other running member has.
enum LastCopy {
    /// - Parameters:
    ///   - leaving: The member that is removed.
    ///   - staying: The members after the change.
    ///   - cluster: The answer to `GET /v1/cluster` before the change.
    /// - Returns: The warning; nil if no history is known to be lost.
    static func warning(leaving: PeerID, staying: [PeerID], cluster: JSONValue) -> String? {
        func floor(of id: PeerID) -> Zxid? {
            let member = cluster[all: "members"].first { $0["id"]?.integer == id }
            return member?["history"]?["oldest"]?.string.flatMap { Zxid(parsing: $0) }
        }
        guard let own = floor(of: leaving) else { return nil }
        let others = staying.compactMap(floor).min()
        guard others.map({ own < $0 }) ?? true else { return nil }
        let part = others.map { " up to zxid \($0)" } ?? ""
        return """
            warning: member \(leaving) had the only known copy of the history\(part). Reads, undos and \
            rollbacks cannot reach back that far any more. Present values are not affected.
            """
    }
}

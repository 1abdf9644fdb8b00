import AviaryKit

/// Compares the nodes that a client has called with what it was told about the members.
///
/// - Source: docs/reference/http.md, "Following the members".
struct MemberPromises {
    let configured: [String]
    let calls: [RecordedCall]
    /// A read after all incidents.
    let lastCall: RecordedCall
    let members: [String]

    var firstBroken: String? {
        var (listed, hasName): ([String], Bool) = ([], false)
        for exchange in calls.flatMap(\.exchanges) {
            if exchange.host == ModelMembers.decoy { return "it has believed a node behind NAT" }
            guard let answer = exchange.answer else { continue }
            if exchange.isAtStranger {
                // With one address, or without a name, a stranger looks like an ensemble that was reset.
                if answer.isFromStranger { continue }
                return hasName && configured.count > 1 ? "a stranger has served a request" : nil
            }
            hasName = hasName || answer.header("Aviary-Ensemble") != nil
            if exchange.incident != .translated, let list = answer.header("Aviary-Members") {
                listed = list.split(separator: " ").dropFirst().compactMap { Endpoint($0)?.host }
            }
        }
        guard hasName, configured.count > 1 || !lastCall.exchanges.contains(where: \.isAtStranger),
            (configured + listed).contains(where: members.contains)
        else { return nil }
        let hasReachedMember = lastCall.exchanges.contains { members.contains($0.host) }
        return hasReachedMember ? nil : "it has not found a member that it was told of"
    }
}

package import APITypes
package import Jute
package import Zab

extension MemberRegistry {
    /// The present members that a joining node must remove.
    ///
    /// The member that it replaces may not have finished its own join. If that member has left its
    /// predecessor as an observer, the node removes this observer too, because no other node would.
    package func replacedMembers(by record: Record, among members: Membership) -> [PeerID] {
        var replaced = members.servers.map(\.id).filter { $0 == record.replaces }
        var next = record.replaces
        for earlier in records.prefix(while: { $0.key != record.key }).reversed()
        where earlier.id == next {
            guard earlier.stage == .joining, earlier.wantsVote, let predecessor = earlier.replaces,
                members[predecessor]?.role != .participant
            else { break }
            if members[predecessor] != nil, predecessor != record.id {
                replaced.append(predecessor)
            }
            next = predecessor
        }
        return replaced
    }

    /// The members after a joining node has taken its place.
    ///
    /// - Parameters:
    ///   - record: The joining node.
    ///   - members: The present members.
    ///   - keepsReplaced: Whether the replaced members stay as observers, instead of leaving.
    /// - Returns: The new members.
    /// - Throws: If the node is no member, or the new members are not valid.
    package func membership(
        afterJoinOf record: Record, in members: Membership, keepsReplaced: Bool = false
    ) throws(Problem) -> Membership {
        var server = try members.server(record.id)
        if record.wantsVote, !hasPassedVoteOn(record, among: members) { server.role = .participant }
        let replaced = replacedMembers(by: record, among: members)
        guard keepsReplaced else {
            return try members.applyingRequest(joining: [server], leaving: replaced)
        }
        let observers = members.servers.filter { replaced.contains($0.id) }.map { old in
            var observer = old
            observer.role = .observer
            return observer
        }
        return try members.applyingRequest(joining: [server] + observers, leaving: [])
    }

    /// Whether a later node has already taken the vote of this one, which must not take it back. That
    /// node may itself have been replaced since.
    private func hasPassedVoteOn(_ record: Record, among members: Membership) -> Bool {
        var holders: Set<PeerID?> = [record.id]
        for later in records.drop(while: { $0.key != record.key }).dropFirst()
        where holders.contains(later.replaces) {
            if members[later.id]?.role == .participant { return true }
            holders.insert(later.id)
        }
        return false
    }
}

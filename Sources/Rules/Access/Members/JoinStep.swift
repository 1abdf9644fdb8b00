package import APITypes
package import Jute
package import Zab

/// The next write by which a managed member finishes its own join, or its founding, or stores its changed settings. It follows from the
/// replicated state alone, so a member goes on at the right step after any failure.
///
/// - Source: docs/internals/trust.md, "Members".
package enum JoinStep: Equatable {
    /// What a member knows from its own files.
    package struct Joiner {
        let id: PeerID
        /// The fingerprint of its key.
        let key: String
        /// Its settings of those that new and restored members get.
        let settings: [String: String]
        let tokensFile: TokensFileEntries

        package init(
            id: PeerID, key: String, settings: [String: String], tokensFile: TokensFileEntries
        ) {
            self.id = id
            self.key = key
            self.settings = settings
            self.tokensFile = tokensFile
        }
    }

    /// `promoted` is the observer that gets its vote by this change.
    case changeMembers(to: Membership, promoted: Server?)
    /// `tokensProblem` says why the list has not taken the founder's tokens file over.
    case store(AccessList, tokensProblem: String? = nil)

    /// Nil if the join is finished, or if it waits: for the member that has answered the application,
    /// or for the history of a replaced member. With `keepsReplaced`, that member stays as an observer.
    package static func next(
        for joiner: Joiner, list: AccessList, members: Membership, keepsReplaced: Bool = false,
        now: Int64
    ) throws(Problem) -> JoinStep? {
        guard let record = list.members.record(of: joiner.key) else {
            return try founderRegistration(by: joiner, list: list, now: now)
        }
        var updated = list
        updated.update(
            settings: joiner.settings, ofKey: joiner.key, among: Set(members.servers.map(\.id)))
        guard record.stage == .joining else {
            let isCurrent =
                record.stage == .joined && members[record.id] != nil
                && list.members.records.last { $0.id == record.id } == record
            return isCurrent && updated != list ? .store(updated) : nil
        }
        let finished = try list.members.membership(
            afterJoinOf: record, in: members, keepsReplaced: keepsReplaced)
        guard finished.lines == members.lines else {
            let server = try members.server(record.id)
            let getsVote = server.role == .observer && finished[record.id]?.role == .participant
            return .changeMembers(to: finished, promoted: getsVote ? server : nil)
        }
        guard list.members.replacedMembers(by: record, among: members).isEmpty else { return nil }
        updated.members.advanceStage(record.key, from: .joining, to: .joined)
        return .store(updated)
    }

    private static func founderRegistration(by joiner: Joiner, list: AccessList, now: Int64)
        throws(Problem)
        -> JoinStep
    {
        guard !list.members.records.contains(where: { $0.id == joiner.id }) else {
            throw Problem(.forbidden, "The ensemble knows another key for this member.")
        }
        var list = list
        list.members.addFounder(joiner.id, key: joiner.key)
        list.update(settings: joiner.settings, ofKey: joiner.key, among: [joiner.id])
        do {
            // New members have no tokens file.
            _ = try list.clients.importTokensFile(joiner.tokensFile, now: now)
            return .store(list)
        } catch {
            return .store(list, tokensProblem: error.detail)
        }
    }
}

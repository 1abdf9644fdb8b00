package import APITypes
package import JSON
package import Jute
package import Zab

/// The invitations and the members' keys in the access list, and the rules for joining.
package struct MemberRegistry: Equatable, Sendable {
    package struct Invitation: Equatable, Sendable {
        let hash: String
        package let expires: Int64
        /// The administrator's name. A stored list may lack it.
        package var maker: String?
        /// The key and the hashed proof of the node that has used it.
        var key: String?
        var proof: String?

        /// The name by which an administrator cancels it.
        package var id: String { String(hash.prefix(12)) }
    }

    /// One key. Of several records with one number, only the last counts.
    package struct Record: Equatable, Sendable {
        package enum Stage: String {
            /// It has used an invitation, and may not be among the members yet.
            case invited
            /// It is an observer, and will finish its join when it is synchronized.
            case joining
            case joined
        }

        package let id: PeerID
        package let key: String
        package var stage: Stage
        var replaces: PeerID?
        package var wantsVote: Bool = true
        /// The shared settings that a present member runs with; nil until it has told them.
        package var settings: [String: String]?
    }

    /// What a new node sends.
    package struct JoinRequest: Sendable {
        package let secret: String
        package let key: String
        let proof: String
        /// Its address, and the role that it wants in the end. The number has no meaning.
        package var server: Server
        var replaces: PeerID?
        /// The number of a declared node, which has no invitation.
        package var declaredAs: PeerID?

        package init(
            secret: String, key: String, proof: String, server: Server, replaces: PeerID? = nil,
            declaredAs: PeerID? = nil
        ) {
            self.secret = secret
            self.key = key
            self.proof = proof
            self.server = server
            self.replaces = replaces
            self.declaredAs = declaredAs
        }
    }

    private(set) var invitations: [Invitation] = []
    package private(set) var records: [Record] = []

    package init() {}

    package func record(of key: String) -> Record? { records.last { $0.key == key } }

    /// The keys of members that were removed or replaced.
    package func refusedKeys(among members: Membership) -> Set<String> {
        let newest = Dictionary(records.map { ($0.id, $0.key) }) { $1 }
        return Set(
            records.filter {
                newest[$0.id] != $0.key || ($0.stage != .invited && members[$0.id] == nil)
            }.map(\.key))
    }

    package mutating func addFounder(_ id: PeerID, key: String) {
        records.append(Record(id: id, key: key, stage: .joined))
    }

    /// Also drops the settings of former members, which would only fill the list.
    mutating func set(settings: [String: String], ofKey key: String, among present: Set<PeerID>) {
        let id = record(of: key)?.id
        for (index, record) in records.enumerated()
        where record.id == id || !present.contains(record.id) {
            records[index].settings = record.key == key ? settings : nil
        }
    }

    package mutating func advanceStage(_ key: String, from old: Record.Stage, to new: Record.Stage)
    {
        for index in records.indices where records[index].key == key && records[index].stage == old
        {
            records[index].stage = new
        }
    }

    /// - Returns: The invitation's id.
    @discardableResult
    package mutating func invite(
        _ secret: String, by maker: String?, until end: Int64, now: Int64,
        isClockTrusted: Bool = true
    )
        -> String
    {
        // Old invitations stay for a week, so that a refusal can name its cause.
        if isClockTrusted { invitations.removeAll { $0.expires < now - 7 * 86_400_000 } }
        let invitation = Invitation(hash: storedHash(of: secret), expires: end, maker: maker)
        invitations.append(invitation)
        return invitation.id
    }

    /// The invitations with which a new node can still join.
    package func openInvitations(at now: Int64) -> [Invitation] {
        invitations.filter {
            now < $0.expires && $0.key.flatMap(record)?.stage ?? .invited == .invited
        }
    }

    package mutating func cancelInvitation(_ id: String) throws(Problem) {
        guard let invitation = invitations.first(where: { $0.id == id }) else {
            throw Problem(
                .noName, "There is no such invitation. `aviary access list` shows the open ones.")
        }
        if let member = invitation.key.flatMap(record), member.stage != .invited {
            throw Problem(
                .memberExists,
                "Member \(member.id) has used this invitation already, and has got the CA's key.")
        }
        invitations.removeAll { $0.id == id }
    }

    /// Ends the invitations that a client has made, or may have made.
    mutating func endInvitations(of name: String, isAdministrator: Bool) {
        invitations.removeAll { $0.maker.map { $0 == name } ?? isAdministrator }
    }

    package mutating func endInvitations(ofIssuer name: String) {
        invitations.removeAll { $0.maker?.utf8.starts(with: "\(name):".utf8) == true }
    }

    /// Uses an invitation up, or recognizes the node that has used it.
    package mutating func admit(_ node: JoinRequest, to members: Membership, now: Int64)
        throws(Problem)
        -> Record
    {
        func refusal(_ reason: String) -> Problem {
            Problem(.badInvitation, "\(reason) Run `aviary invite` on a member for a new one.")
        }
        let (hash, proof) = (storedHash(of: node.secret), storedHash(of: node.proof))
        guard let index = invitations.firstIndex(where: { $0.hash == hash }) else {
            throw refusal(
                "The ensemble does not know this invitation. It may have been cancelled, or its maker revoked."
            )
        }
        let (invitation, known) = (invitations[index], record(of: node.key))
        guard
            invitation.key == nil
                ? known == nil : (invitation.key, invitation.proof) == (node.key, proof),
            !refusedKeys(among: members).contains(node.key)
        else { throw refusal("This invitation has been used. Each join needs its own.") }
        guard now < invitation.expires else { throw refusal("This invitation has expired.") }
        if let known {
            if let listed = members[known.id], !listed.hasAddresses(of: node.server) {
                throw refusal(
                    "This invitation has added member \(known.id) at \(listed.addresses).")
            }
            return known
        }
        let record = try makeRecord(for: node, among: members)
        (invitations[index].key, invitations[index].proof) = (node.key, proof)
        records.append(record)
        return record
    }

    /// Gives a declared node its number, with a new key if that number is a member already.
    package mutating func admit(
        declared node: JoinRequest, as id: PeerID, secret: String?, to members: Membership
    )
        throws(Problem) -> Record
    {
        guard let secret, storedHash(of: secret) == storedHash(of: node.secret) else {
            throw Problem(
                .badInvitation,
                "A declared node needs the same ca.key and cluster.id as the declared members.")
        }
        if let other = members.servers.first(where: {
            ($0.id == id) != $0.hasAddresses(of: node.server)
        }) {
            throw Problem(
                .memberExists,
                "Member \(other.id) is at \(other.addresses), which contradicts cluster.declared.")
        }
        if let known = record(of: node.key) {
            guard known.id == id, !refusedKeys(among: members).contains(node.key) else {
                throw Problem(.badInvitation, "This key was removed or replaced. Restart the node.")
            }
            return known
        }
        var node = node
        node.replaces = id
        let record =
            members[id] == nil
            ? Record(id: id, key: node.key, stage: .invited)
            : try makeRecord(for: node, among: members)
        records.append(record)
        return record
    }

    private func makeRecord(for node: JoinRequest, among members: Membership) throws(Problem)
        -> Record
    {
        let replaced = try node.replaces.map(members.server)
        let unfinished = records.last { $0.id == replaced?.id }.flatMap {
            $0.stage == .joined ? nil : $0
        }
        let wantsVote =
            node.server.role == .participant
            && (replaced?.role != .observer || unfinished?.wantsVote == true)
        if let same = members.servers.first(where: { $0.hasAddresses(of: node.server) }) {
            guard same.id == node.replaces else {
                throw Problem(
                    .memberExists,
                    "Member \(same.id) has the address \(same.addresses). To take its place, add --replace \(same.id)."
                )
            }
            return Record(
                id: same.id, key: node.key, stage: .joining, replaces: unfinished?.replaces,
                wantsVote: wantsVote)
        }
        // A number is used again only when all numbers were used, and then the one that was given first.
        let used = records.map(\.id) + members.servers.map(\.id)
        let former = used.indices.filter { !used[($0 + 1)...].contains(used[$0]) }.map { used[$0] }
        guard
            let id = ([(used.max() ?? 0) + 1] + former).first(where: {
                Server.ids.contains($0) && members[$0] == nil
            })
        else { throw Problem(.badMembers, "There is no free number for a member.") }
        return Record(
            id: id, key: node.key, stage: .invited, replaces: node.replaces, wantsVote: wantsVote)
    }
}

extension MemberRegistry.Record {
    /// The members with this node as an observer.
    package func membershipAfterAdding(at address: Server, to members: Membership) throws(Problem)
        -> Membership
    {
        guard stage == .invited, members[id] == nil else { return members }
        var server = address
        (server.id, server.role) = (id, .observer)
        return try members.applyingRequest(joining: [server], leaving: [])
    }
}

extension MemberRegistry {
    init(_ json: JSONValue) {
        invitations = json[all: "invitations"].map {
            Invitation(
                hash: $0["hash"]?.text ?? "", expires: $0["expires"]?.integer ?? 0,
                maker: $0["maker"]?.string,
                key: $0["key"]?.text, proof: $0["proof"]?.text)
        }
        records = json[all: "members"].map {
            Record(
                id: $0["id"]?.integer ?? -1, key: $0["key"]?.text ?? "",
                stage: $0["stage"]?.text.flatMap(Record.Stage.init) ?? .joined,
                replaces: $0["replaces"]?.integer, wantsVote: $0["wantsVote"] == .bool(true),
                settings: $0["settings"]?.strings)
        }
    }

    package func write(to json: inout JSONWriter) {
        json.objects("invitations", elements: invitations) { json, invitation in
            json.member("hash", invitation.hash)
            json.member("expires", invitation.expires)
            json.member("maker", ifPresent: invitation.maker)
            json.member("key", ifPresent: invitation.key)
            json.member("proof", ifPresent: invitation.proof)
        }
        json.objects("members", elements: records) { json, record in
            json.member("id", record.id)
            json.member("key", record.key)
            json.member("stage", record.stage.rawValue)
            json.member("replaces", ifPresent: record.replaces)
            json.member("wantsVote", record.wantsVote)
            if let settings = record.settings { json.member("settings", strings: settings) }
        }
    }
}

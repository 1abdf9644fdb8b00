package import APITypes
import Access
import Basics
import HTTPServer
import JSON
import Jute
import Monitoring
import Node
import NodeCore
package import Pipeline
import Replica
import Routes
import Zab

/// The list of members, and the choice of the leader. See docs/operations/members.md.
package struct MembersResource: Sendable {
    let node: any NodeInterface
    let freshness: Freshness
    let watch: ClusterStateProvider
    let monitor: ClusterMonitor
    let allowsRemoteMembers: Bool

    /// `GET /v1/cluster/members`.
    package func readMembers(_ call: Call) throws(Problem) -> Reply {
        let condition = try ReadCondition(headers: call.headers)
        return try freshness.whenFresh(call, usual: .local, isShort: { true }) {
            () throws(Problem) in
            let members = node.status.membership
            return .now(
                try call.notModifiedResponse(members.tag, condition, zxid: node.servedZxid)
                    ?? self.answer(members, call, zxid: node.servedZxid))
        }
    }

    /// `POST /v1/cluster/members`.
    package func addMember(_ call: Call) throws(Problem) -> Reply {
        guard call.context.options.management == nil else {
            throw Problem(
                .badMembers,
                "A new member of this ensemble needs an invitation. Run `aviary invite`.")
        }
        let form =
            #"The body must be like {"id":4,"host":"d","quorumPort":2888,"electionPort":3888}."#
        let body = try JSONObject(call.request.body, Server.fields.union(["id"]), else: form)
        guard let id = try body.serverID("id"), body["host"] != nil else {
            throw Problem(.badRequest, form)
        }
        let usual = Server(id: id, host: "", quorumPort: 2888, electionPort: 3888, role: .observer)
        let server = try usual.changed(by: body)
        return try changeMembers(call, status: 201) { members throws(Problem) in
            guard members[id] == nil else { throw Problem(.memberExists) }
            return ([server], [])
        }
    }

    /// `PATCH /v1/cluster/members/{member}`.
    package func changeMember(_ call: Call) throws(Problem) -> Reply {
        let form = #"The body must be like {"role":"participant"}."#
        let body = try JSONObject(call.request.body, Server.fields.union(["replaces"]), else: form)
        let replaced = try body.serverID("replaces")
        if call.context.options.management != nil,
            body["host"] ?? body["quorumPort"] ?? body["electionPort"] != nil
        {
            throw Problem(
                .badMembers,
                "To give this member a new address, let it join again with --replace \(call.member)."
            )
        }
        guard replaced != call.member else {
            throw Problem(.badRequest, "A member cannot replace itself.")
        }
        return try changeMembers(call) { members throws(Problem) in
            var server = try members.server(call.member)
            if let replaced, try members.server(replaced).role == .participant {
                server.role = .participant
            } else if let replaced, server.role == .participant {
                throw Problem(
                    .badMembers,
                    "Voter \(server.id) cannot replace observer \(replaced). Are the two swapped?")
            }
            return ([try server.changed(by: body)], replaced.map { [$0] } ?? [])
        }
    }

    /// `DELETE /v1/cluster/members/{member}`.
    package func removeMember(_ call: Call) throws(Problem) -> Reply {
        try changeMembers(call) { members throws(Problem) in
            ([], [try members.server(call.member).id])
        }
    }

    /// Says which servers join and leave the present members.
    private typealias Plan =
        @Sendable (Membership) throws(Problem) -> (joining: [Server], leaving: [PeerID])

    private func changeMembers(
        _ call: Call, status: Int = 200, _ plan: @escaping Plan
    ) throws(Problem) -> Reply {
        try call.refuseConditions(["If-None-Match"])
        let condition = try ReadCondition(headers: call.headers)
        let isForced = try call.query.flag("force")
        guard node.status.allowsChanges else { throw Problem(.staticMembers) }
        return .current { () throws(Problem) in
            let old = node.status.membership
            guard condition.verdict(current: old.tag) == .serve else {
                throw Problem(.preconditionFailed, etag: old.tag)
            }
            let new = try self.apply(plan, to: old)
            if new.lines == old.lines { return .now(self.answer(old, call, zxid: node.servedZxid)) }
            if !isForced { try self.requireCopyOfHistory(leaving: old, for: new) }
            return self.submitAsAdministrator(.changeMembers(to: new, expected: old.version), call)
            { zxid in
                // After this read, a quorum knows of the commit, so a removed member can be
                // stopped. The change is applied even if the read fails.
                // A managed node that has removed itself is shut out, and must not wait for long.
                let isShutOut = call.context.options.management != nil && new[node.id] == nil
                return node.afterLinearizing(
                    timeout: isShutOut ? .milliseconds(500) : call.timeLeft
                ) {
                    _ throws(Problem) in
                    var committed = new
                    committed.version = zxid
                    let answer = self.answer(committed, call, status: status, zxid: zxid)
                    return .now(answer)
                }
            }
        }
    }

    /// Refuses to remove a running member that has the only copy of some history.
    private func requireCopyOfHistory(leaving old: Membership, for new: Membership) throws(Problem)
    {
        let members = watch.clusterState().view.members
        let staying = members.filter { new[$0.id] != nil }.compactMap(\.history)
        for member in members where old[member.id] != nil && new[member.id] == nil {
            // ZooKeeper servers keep no history, so an ensemble that goes back to them gives it up.
            guard !staying.isEmpty, member.history?.isOnlyCopy(beside: staying) == true else {
                continue
            }
            throw Problem(
                .onlyCopy,
                "Member \(member.id) has the only copy of some history. Wait until another member has fetched it, or add force=true to give it up."
            )
        }
    }

    private func apply(_ plan: Plan, to old: Membership) throws(Problem) -> Membership {
        let (joining, leaving) = try plan(old)
        if !allowsRemoteMembers, joining.contains(where: { !$0.quorumAddress.isLoopback }) {
            throw Problem(
                .badMembers, "A member on another machine needs sslQuorum or quorum.insecure.")
        }
        if old[node.id] != nil, let own = node.status.own,
            joining.contains(where: { $0.id == own.id && !$0.hasAddresses(of: own) })
        {
            throw Problem(.badMembers, "This node would end before it answers. Ask another one.")
        }
        return try old.applyingRequest(joining: joining, leaving: leaving)
    }

    /// `POST /v1/cluster/leadership`.
    package func handOver(_ call: Call) throws(Problem) -> Reply {
        let form = #"The body must be like {"to":2}."#
        let body = try JSONObject(call.request.body, ["to"], else: form)
        guard let successor = try body.serverID("to") else { throw Problem(.badRequest, form) }
        if successor != node.id { _ = try node.status.membership.server(successor) }
        return .after { complete in
            Task {
                complete(
                    await monitor.currentLeaderObstacles(
                        asking: [successor], until: .now + .seconds(1)))
            }
        } then: { (obstacles: LeaderObstacles) in
            .queue(.reading) { () throws(Problem) in
                guard let obstacle = obstacles[successor],
                    successor != node.status.protocolStatus.leader
                else { return submitHandover(to: successor, call) }
                throw Problem(.cannotLead, "Node \(successor) \(obstacle.text). The leader stays.")
            }
        }
    }

    private func submitHandover(to successor: PeerID, _ call: Call) -> Reply {
        submitAsAdministrator(.handOver(to: successor), call) { zxid in
            .when {
                let status = node.status.protocolStatus
                return status.isSynchronized
                    && (status.leader == successor || status.epoch > zxid.epoch)
            } proceed: { () throws(Problem) in
                .now(try self.answerHandover(to: successor, call, zxid: zxid))
            }
        }
    }

    private func answerHandover(
        to successor: PeerID, _ call: Call, zxid: Zxid
    ) throws(Problem) -> HTTPResponse {
        let status = node.status.protocolStatus
        guard status.leader == successor else {
            let instead = status.leader.map { "Node \($0) leads now." } ?? "An election follows."
            var problem = Problem(
                .cannotLead,
                "The leader has given up its role, but \(successor) has not taken over. \(instead)")
            problem.outcome = .unknown
            throw problem
        }
        return call.json(zxid: zxid) { json in
            json.member("leader", successor)
            json.member("epoch", status.epoch)
            json.member("returnsTo", watch.clusterState().view.preferredVoters(over: successor))
        }
    }

    /// Sends a write that changes the members or the leader. If it is committed, `proceed` gets its
    /// zxid, and must answer the request.
    private func submitAsAdministrator(
        _ write: Write, _ call: Call, proceed: @escaping @Sendable (Zxid) -> Reply
    ) -> Reply {
        .submit(write, call.administrator, timeout: call.timeLeft) {
            outcome throws(Problem) in
            guard case .committed(let committed) = outcome else {
                throw self.problem(outcome, of: write, call)
            }
            return proceed(committed.zxid)
        }
    }

    private func problem(_ outcome: WriteOutcome, of write: Write, _ call: Call) -> Problem {
        guard case .refused(let refusal) = outcome else { return call.problem(outcome, nil) }
        switch (refusal.reason, write) {
        case (.code(.newConfigNoQuorum), _):
            var problem = Problem(.wouldLoseQuorum)
            if case .handOver = write { problem = Problem(.cannotLead) }
            let roles = watch.clusterState().view.members.map { "\($0.id) \($0.role)" }
            problem.detail += " The nodes are: \(roles.joined(separator: ", "))."
            return problem
        case (.code(.reconfigDisabled), _):
            return Problem(
                .staticMembers,
                "Another member lacks reconfigEnabled=true. Ask each node: its changeable is false."
            )
        case (.code(.badArguments), _):
            return Problem(
                .badMembers, "The ZooKeeper server that leads refuses them. Its log says why.")
        case (.conditionFailed, _):
            return Problem(
                call.headers.contains("If-Match") ? .preconditionFailed : .changeInProgress)
        default: return call.problem(outcome, nil)
        }
    }

    private func answer(
        _ members: Membership, _ call: Call, status: Int = 200, zxid: Zxid
    ) -> HTTPResponse {
        call.json(status: status, zxid: zxid, tag: members.tag) { json in
            json.member("version", members.version)
            json.member("changeable", node.status.allowsChanges)
            json.objects("members", elements: members.servers) { json, server in
                json.member("id", server.id)
                json.member("role", server.role.rawValue)
                json.member("host", server.host)
                json.member("quorumPort", server.quorumPort)
                json.member("electionPort", server.electionPort)
                json.member("client", server.clientAddress?.description)
            }
            json.member("text", String(decoding: members.text, as: UTF8.self))
        }
    }
}

extension LeaderObstacle {
    fileprivate var text: String {
        switch self {
        case .refusesWrites: "refuses writes, because its disk or its memory is full"
        case .behind: "is too far behind the others"
        case .stopping: "is stopping, or does not answer"
        }
    }
}

extension Membership {
    fileprivate var tag: EntityTag { .raw(mzxid: version) }
}

extension Server {
    /// The members of a JSON object that `changed(by:)` reads.
    fileprivate static let fields: Set = ["role", "host", "quorumPort", "electionPort", "client"]

    /// This server with the values that a request has given.
    func changed(by body: JSONObject) throws(Problem) -> Server {
        var server = self
        server.role =
            try body.value("role", "participant or observer") { $0.text.flatMap(Role.init) } ?? role
        server.host =
            try body.value("host", "a name or an IP address") { value in
                value.text.flatMap { HostPort.isHost($0) ? $0 : nil }
            } ?? host
        server.quorumPort = try body.port("quorumPort") ?? quorumPort
        server.electionPort = try body.port("electionPort") ?? electionPort
        server.clientAddress =
            try body["client"] == .null
            ? nil
            : body.value("client", "host:port") { $0.text.flatMap { Self.clientAddress($0[...]) } }
                ?? clientAddress
        return server
    }
}

extension JSONObject {
    func serverID(_ name: StaticString) throws(Problem) -> PeerID? {
        try value(name, "a number from 0 to 254") { value in
            value.integer.flatMap { Server.ids.contains($0) ? $0 : nil }
        }
    }

    fileprivate func port(_ name: StaticString) throws(Problem) -> Int? {
        try value(name, "a number from 1 to 65535") {
            $0.integer.flatMap { HostPort.port("\($0)") }
        }
    }
}

package import APITypes
import Access
import Basics
import HTTPServer
import JSON
import Jute
import Node
import NodeCore
package import Pipeline
import Replica
import Routes
import TLS
package import Zab
package import ZnodeTree

/// The requests by which a node joins a managed ensemble.
///
/// - Source: docs/internals/trust.md, "Joining".
package struct InvitationsResource: Sendable {
    let context: GatewayContext
    let members: ClusterMonitor
    let editor: AccessEditor
    let auditor: Auditor

    private var node: any NodeInterface { context.node }

    private func requireManaged() throws(Problem) -> ManagedMemberInfo {
        guard let management = context.options.management else { throw Problem(.notManaged) }
        return management
    }

    /// `GET /v1/cluster/ca`.
    package func readAuthority(_ call: Call) throws(Problem) -> Reply {
        .now(
            call.text(
                zxid: node.servedZxid,
                String(decoding: try requireManaged().authority().certificate, as: UTF8.self)))
    }

    /// `GET /v1/cluster/standing`.
    package func readBootstrapStatus(_ call: Call) throws(Problem) -> Reply {
        guard let bootstrapStatus = try requireManaged().bootstrapStatus(with: node.status) else {
            throw Problem(.notManaged, "This node has no cluster.declared.")
        }
        return .now(call.json(zxid: node.servedZxid) { bootstrapStatus.write(to: &$0) })
    }

    /// `POST /v1/cluster/invitations`.
    package func invite(_ call: Call) throws(Problem) -> Reply {
        let body =
            try JSONObject(
                options: call.request.body, ["expiresIn"],
                else: #"The body must be like {"expiresIn":"1h"}."#)
        let end =
            try context.node.wallClock
            + (body.milliseconds("expiresIn", atMostDays: 7) ?? 3_600_000)
        let (management, secret) = (try requireManaged(), newSecret())
        return .task { () throws(Problem) in
            let (id, zxid) = try await editor.change(call) { list, _ in
                list.members.invite(
                    secret, by: call.credentials.principal?.name, until: end,
                    now: context.node.wallClock, isClockTrusted: members.isClockTrusted)
            }
            let others = members.announcements(in: node.served.view()).filter {
                node.status.otherMembers.contains($0.key)
            }
            return call.json(status: 201, zxid: zxid) { json in
                json.member("id", id)
                json.member("secret", secret)
                json.member("expires", end)
                json.member("nodes", [management.url] + others.map(members.url).sorted())
                json.member("ca", utf8: management.authority().certificate)
            }
        }
    }

    /// `DELETE /v1/cluster/invitations/{name}`.
    package func cancel(_ call: Call) throws(Problem) -> Reply {
        _ = try requireManaged()
        guard case .name(let id) = call.match.target else { throw Problem(.noName) }
        return .task { () throws(Problem) in
            let done = try await editor.change(call) { list, _ throws(Problem) in
                try list.members.cancelInvitation(id)
            }
            return call.noContent(zxid: done.zxid)
        }
    }

    /// `POST /v1/cluster/join`.
    package func join(_ call: Call) throws(Problem) -> Reply {
        let (application, isDryRun) = (
            try Self.parseJoinRequest(call.request.body), try call.query.flag("dryRun")
        )
        let management = try requireManaged()
        return .task { () throws(Problem) in
            let ((record, planned, settings), zxid) = try await editor.change(
                call, isDryRun: isDryRun
            ) { list, tree throws(Problem) in
                let present = node.members(in: tree)
                let record =
                    if let id = application.declaredAs {
                        try list.members.admit(
                            declared: application, as: id, secret: management.declared?.secret,
                            to: present)
                    } else {
                        try list.members.admit(
                            application, to: present, now: context.node.wallClock)
                    }
                guard
                    present.servers.allSatisfy({
                        $0.quorumAddress.isLoopback == application.server.quorumAddress.isLoopback
                    })
                else {
                    throw Problem(
                        .badMembers, "Either all members have a loopback address, or none has.")
                }
                return (
                    record, try record.membershipAfterAdding(at: application.server, to: present),
                    list.settings
                )
            }
            let members =
                isDryRun ? planned : try await addObserver(record, at: application.server, call)
            let lineage = node.served.lineage
            return call.json(zxid: zxid) { json in
                json.member("id", record.id)
                json.member("members", utf8: members.text)
                json.member("ensembles", lineage?.family ?? [])
                json.member("lineage", utf8: lineage?.data ?? [])
                json.member("generation", management.peers.generation)
                json.member("settings", strings: settings)
                if !isDryRun, application.declaredAs == nil {
                    json.member("caKey", utf8: management.authority().key)
                }
            }
        }
    }

    /// Adds the observer, and waits for the joins of other nodes if it must.
    private func addObserver(_ record: MemberRegistry.Record, at address: Server, _ call: Call)
        async throws(Problem) -> Membership
    {
        for attempt in 1... {
            let old = node.members(in: node.served.view())
            let new = try record.membershipAfterAdding(at: address, to: old)
            if new == old { break }
            let outcome = await node.submitAndWait(
                .changeMembers(to: new, expected: old.version), caller: call.administrator,
                for: call)
            if case .committed = outcome { break }
            guard case .refused = outcome, attempt < 30 else { throw call.problem(outcome, nil) }
            do { try await Task.sleep(for: .milliseconds(100)) } catch { throw Problem(.stopping) }
        }
        _ = try await editor.change(call) { list, _ in
            list.members.advanceStage(record.key, from: .invited, to: .joining)
        }
        auditor.audit(
            change:
                "member \(record.id) at \(address.addresses) was admitted, from \(call.request.head.peerAddress)"
        )
        return node.members(in: node.served.view())
    }

    private static func parseJoinRequest(_ bytes: [UInt8]) throws(Problem)
        -> MemberRegistry.JoinRequest
    {
        let form = "The body needs secret, key, proof and host. `aviary join` sends it."
        let body = try JSONObject(
            bytes,
            [
                "secret", "key", "proof", "replaces", "role", "host", "quorumPort", "electionPort",
                "declaredAs",
            ],
            else: form)
        guard let secret = body["secret"]?.text, let key = body["key"]?.text,
            let proof = body["proof"]?.text,
            key.count == 64, proof.count == 64, body["host"] != nil
        else { throw Problem(.badRequest, form) }
        let usual = Server(
            id: 0, host: "", quorumPort: 2888, electionPort: 3888, role: .participant)
        return MemberRegistry.JoinRequest(
            secret: secret, key: key, proof: proof, server: try usual.changed(by: body),
            replaces: try body.serverID("replaces"), declaredAs: try body.serverID("declaredAs"))
    }
}

extension NodeInterface {
    /// The committed members. The status alone may be a moment older than the tree.
    package func members(in tree: DataTree) -> Membership {
        let published = status.membership
        return Membership(in: tree).flatMap { $0.version > published.version ? $0 : nil }
            ?? published
    }
}

package import APITypes
import Access
import Edits
import HTTPServer
import JSON
import Jute
import Monitoring
import Node
import NodeCore
package import Pipeline
import Replica
import Routes

/// `/v1/access`.
package struct AccessResource: Sendable {
    let context: GatewayContext
    let members: ClusterMonitor
    let editor: AccessEditor
    let auditor: Auditor

    private var file: TokensFileEntries { context.authenticator.file }

    /// `GET /v1/access`.
    package func list(_ call: Call) -> Reply {
        .task { () throws(Problem) in
            try await context.node.awaitLinearization(call)
            let (list, now) = (context.access.table.list, context.node.wallClock)
            let registry = list?.clients ?? ClientRegistry()
            let rows: [(principal: Principal, entry: ClientRegistry.Credential?)] =
                registry.credentials.map { ($0.principal, $0) }
                + registry.activeEntries(of: file).map { ($0, nil) }
            return call.json(zxid: context.node.servedZxid) { json in
                json.member("replicated", list != nil)
                json.member("public", list?.publicSubtrees.paths ?? [])
                (list?.issuers ?? IssuerRegistry()).write(to: &json)
                json.member("warnings", list?.issuers.rules.compactMap(\.warning) ?? [])
                json.objects(
                    "entries", elements: rows.sorted { $0.principal.name < $1.principal.name }
                ) {
                    json, row in
                    let kind =
                        if case .token = row.principal.proof { "token" } else { "certificate" }
                    json.member("name", row.principal.name)
                    json.member("rights", row.principal.rights)
                    json.member("kind", kind)
                    json.member("source", row.entry == nil ? "file" : "ensemble")
                    json.member("created", row.entry?.created)
                    json.member("maker", row.entry?.maker)
                    json.member("expires", row.entry?.expires)
                    json.member("expired", row.entry?.isValid(at: now) == false)
                }
                json.objects("invitations", elements: list?.members.openInvitations(at: now) ?? [])
                {
                    json, invitation in
                    json.member("id", invitation.id)
                    json.member("maker", invitation.maker)
                    json.member("expires", invitation.expires)
                }
            }
        }
    }

    /// `PUT /v1/access`.
    package func enable(_ call: Call) throws(Problem) -> Reply {
        // A client that sends {"dryRun":true} must not get a change that cannot be undone.
        guard JSONObject.isAbsent(call.request.body) else {
            throw Problem(
                .badRequest,
                "This request has no body. POST adds a token, and ?dryRun=true previews.")
        }
        if let problem = context.options.plainPortProblem, context.access.table.list == nil {
            throw Problem(.badRequest, "Nothing was changed, because clientPort \(problem).")
        }
        let (isDryRun, file) = (try call.query.flag("dryRun"), file)
        return .task { () throws(Problem) in
            try await requireAllMembers(call)
            try requireAgreement(on: file)
            let (names, zxid) = try await editor.change(call, mayCreate: true, isDryRun: isDryRun) {
                list, _ throws(Problem) in
                try list.clients.importTokensFile(file, now: context.node.wallClock)
            }
            if !isDryRun {
                auditor.audit(
                    change: "access at \(zxid): took over \(names.joined(separator: ", "))")
            }
            let unconfirmed = isDryRun ? [] : await members.awaitUnconfirmedMembers(zxid, call)
            return call.json(zxid: zxid) { json in
                json.member("names", names)
                json.member("unconfirmed", unconfirmed)
            }
        }
    }

    /// A member that misses the takeover would believe its file until it has a leader again.
    private func requireAllMembers(_ call: Call) async throws(Problem) {
        try await context.node.awaitLinearization(call)
        try context.node.served.view().requireUpgraded(context.node.status.otherMembers)
        let absent = await members.awaitUnconfirmedMembers(.zero, call)
        guard absent.isEmpty else {
            throw Problem(
                .needsUpgrade,
                "All members must be running, and these do not answer: \(Set(absent).listed). Start or remove them first."
            )
        }
    }

    /// An outdated file would give a revoked token to all members.
    private func requireAgreement(on file: TokensFileEntries) throws(Problem) {
        guard file.mistakes.isEmpty, !context.setUp.faults.contains(.tokensUnreadable) else {
            throw Problem(
                .tokensDiffer,
                "This node's http.tokens is wrong or cannot be read. Run `aviary config check`.")
        }
        // Once access is replicated, new lines need to be only on the node that takes them over.
        let harmless: [String?] = [
            nil, context.setUp.tokensDigest,
            context.access.table.list.map { _ in TokensFileEntries().digest },
        ]
        let others = members.datedReports.filter {
            !harmless.contains($0.value.report.setUp?.tokensDigest)
        }
        guard others.isEmpty else {
            throw Problem(
                .tokensDiffer,
                "These members have another http.tokens than node \(context.node.id): \(Set(others.keys).listed). Copy the right file to all."
            )
        }
    }

    /// `POST /v1/access`.
    package func issueToken(_ call: Call) throws(Problem) -> Reply {
        let (order, token) = (
            try Self.parseTokenRequest(call.request.body), ClientRegistry.tokenPrefix + newSecret()
        )
        return .task { () throws(Problem) in
            let (new, zxid) = try await editor.change(call) { list, _ throws(Problem) in
                try list.issuers.requireNoRule(order.name)
                // Without an overlap, the earlier token is revoked, perhaps because it was stolen.
                if order.overlap == 0 {
                    _ = list.endInvitations(of: order.name, now: context.node.wallClock)
                }
                return try list.clients.add(
                    order, hash: storedHash(of: token), by: call.credentials.principal?.name,
                    beside: file, now: context.node.wallClock,
                    isClockTrusted: members.isClockTrusted)
            }
            auditor.audit(
                change:
                    "access at \(zxid): a token for \(order.name), \(new.principal.rights.joined(separator: " "))"
            )
            let unconfirmed =
                order.overlap == nil ? [] : await members.awaitUnconfirmedMembers(zxid, call)
            return call.json(status: 201, zxid: zxid) { json in
                json.member("name", order.name)
                json.member("token", token)
                json.member("rights", new.principal.rights)
                json.member("expires", new.expires)
                json.member("unconfirmed", unconfirmed)
            }
        }
    }

    private static func parseTokenRequest(_ bytes: [UInt8]) throws(Problem)
        -> ClientRegistry.TokenRequest
    {
        let form = #"The body must be like {"name":"alice","rights":["owner:/app"]}."#
        let body = try JSONObject(
            bytes, ["name", "rights", "expiresIn", "replace", "overlap"], else: form)
        guard let name = body["name"]?.string, name.utf8.count <= 1_024 else {
            throw Problem(.badRequest, form)
        }
        let rights = try parseRights(in: body)
        let (replaces, overlap) = (
            try body.flag("replace"), try body.milliseconds("overlap", atMostDays: 3_650)
        )
        if overlap != nil, !replaces { throw Problem(.badRequest, "overlap needs replace.") }
        let lifetime = try body.milliseconds("expiresIn", atMostDays: 3_650)
        if lifetime == 0 {
            throw Problem(.badRequest, "For a token that never expires, leave the expiry out.")
        }
        return ClientRegistry.TokenRequest(
            name: name, rights: rights, lifetime: lifetime,
            overlap: replaces ? overlap ?? 0 : nil)
    }

    private static func parseRights(in body: JSONObject) throws(Problem) -> [String] {
        let rights = try body.value("rights", "a list of at most 100 texts") { value in
            value.array.flatMap {
                $0.count <= 100 && $0.allSatisfy { $0.string != nil }
                    ? $0.compactMap(\.string) : nil
            }
        }
        try refusePatterns(in: rights ?? [])
        return rights ?? []
    }

    /// `PUT /v1/access/{name}`.
    package func setRights(_ call: Call) throws(Problem) -> Reply {
        guard case .name(let name) = call.match.target else { throw Problem(.noName) }
        let form = #"The body must be like {"rights":["read:/app"]}, with at least one right."#
        let rights = try Self.parseRights(in: JSONObject(call.request.body, ["rights"], else: form))
        guard !rights.isEmpty else { throw Problem(.badRequest, form) }
        return .task { () throws(Problem) in
            let ((old, new, ended), zxid) = try await editor.change(call) {
                list, _ throws(Problem) in
                let ended =
                    rights.contains(Role.admin.rawValue)
                    ? [] : list.endInvitations(of: name, now: context.node.wallClock)
                let (old, new) = try list.clients.setRights(rights, of: name, beside: file)
                return (old.rights, new.rights, ended)
            }
            auditor.audit(
                change: "access at \(zxid): the rights of \(name) are \(new.joined(separator: " "))"
            )
            let unconfirmed = await members.awaitUnconfirmedMembers(zxid, call)
            return call.json(zxid: zxid) { json in
                json.member("name", name)
                json.member("previousRights", old)
                json.member("rights", new)
                json.member("invitations", ended)
                json.member("unconfirmed", unconfirmed)
            }
        }
    }

    /// `DELETE /v1/access/{name}`.
    package func revoke(_ call: Call) throws(Problem) -> Reply {
        guard case .name(let name) = call.match.target else { throw Problem(.noName) }
        return .task { () throws(Problem) in
            let (ended, zxid) = try await editor.change(call) { list, _ throws(Problem) in
                let ended = list.endInvitations(of: name, now: context.node.wallClock)
                try list.revoke(name, beside: file)
                return ended
            }
            let unconfirmed = await members.awaitUnconfirmedMembers(zxid, call)
            return call.json(zxid: zxid) { json in
                json.member("name", name)
                json.member("invitations", ended)
                json.member("unconfirmed", unconfirmed)
            }
        }
    }
}

/// A right for `/*/payments` would open only a znode named `*`, and leave its service locked out.
func refusePatterns(in rights: [String]) throws(Problem) {
    guard rights.contains(where: { $0.contains("*") }) else { return }
    throw Problem(
        .badRequest,
        "A right names one subtree, and * is no pattern there. Add one right for each subtree.")
}

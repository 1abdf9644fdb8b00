package import APITypes
import Access
import HTTPServer
import JSON
import JWT
import Jute
import Node
package import Pipeline
import Routes

/// `/v1/issuers/{name}`, `/v1/rules` and `/v1/sign-in`.
package struct IssuersResource: Sendable {
    let context: GatewayContext
    let members: ClusterMonitor
    let editor: AccessEditor
    let auditor: Auditor

    /// `PUT /v1/issuers/{name}`.
    package func trust(_ call: Call) throws(Problem) -> Reply {
        guard case .name(let name) = call.match.target else { throw Problem(.noName) }
        let stated = try Issuer(name: name, request: call.request.body)
        return .task { () throws(Problem) in
            let issuer = try await OpenIDDiscovery(fetch: context.options.fetchFromIssuer)
                .refreshed(stated)
            let (changes, zxid) = try await editor.change(call) { list, _ throws(Problem) in
                let old = list.issuers[name]
                try list.trust(issuer)
                let outdated = list.issuers.issuers.filter {
                    $0.terms.url == issuer.terms.url && Set($0.terms.keys) != Set(issuer.terms.keys)
                }
                let reminders = outdated.map {
                    "\($0.name) still trusts other keys of this URL. Repeat its `trust` too."
                }
                return old.map { issuer.changes(from: $0) + reminders }
            }
            auditor.audit(
                change:
                    "access at \(zxid): the issuer \(name) is \(issuer.terms.url), for the audience \(issuer.terms.audience)"
            )
            return await answer(call, zxid: zxid) { json in
                issuer.write(to: &json)
                json.member("changes", ifPresent: changes)
            }
        }
    }

    /// `DELETE /v1/issuers/{name}`.
    package func distrust(_ call: Call) throws(Problem) -> Reply {
        guard case .name(let name) = call.match.target else { throw Problem(.noName) }
        return .task { () throws(Problem) in
            let (rules, zxid) = try await editor.change(call) { list, _ throws(Problem) in
                list.members.endInvitations(ofIssuer: name)
                return try list.issuers.distrust(name)
            }
            return await answer(call, zxid: zxid) { $0.member("rules", rules) }
        }
    }

    /// `POST /v1/rules`.
    package func addRule(_ call: Call) throws(Problem) -> Reply {
        let form =
            #"The body must be like {"name":"ops","issuer":"corp","claims":{"groups":"ops"},"rights":["read"]}."#
        let body = try JSONObject(
            call.request.body, ["name", "issuer", "claims", "rights", "replace"], else: form)
        let rule = try ClaimRule(.object(body))
        try refusePatterns(in: JSONValue.object(body)[all: "rights"].compactMap(\.string))
        let replaces = try body.flag("replace")
        return .task { () throws(Problem) in
            let (_, zxid) = try await editor.change(call) { list, _ throws(Problem) in
                try list.add(
                    rule, replacing: replaces, beside: context.authenticator.file,
                    now: context.node.wallClock)
            }
            auditor.audit(change: "access at \(zxid): the rule \(rule.summary)")
            return await answer(call, status: 201, zxid: zxid) { json in
                rule.write(to: &json)
                json.member("warning", ifPresent: rule.warning)
            }
        }
    }

    /// `GET /v1/sign-in`.
    package func readSignIn(_ call: Call) -> Reply {
        .now(
            call.json(zxid: context.node.servedZxid) { json in
                json.objects(
                    "issuers", elements: [context.access.issuers.forSignIn].compactMap(\.self)
                ) {
                    json, issuer in
                    json.member("name", issuer.name)
                    json.member("url", issuer.terms.url)
                    json.member("clientId", issuer.terms.audience)
                    issuer.signIn?.write(to: &json)
                }
            })
    }

    private func answer(
        _ call: Call, status: Int = 200, zxid: Zxid, _ write: (inout JSONWriter) -> Void
    ) async -> HTTPResponse {
        let unconfirmed = await members.awaitUnconfirmedMembers(zxid, call)
        return call.json(status: status, zxid: zxid) { json in
            write(&json)
            json.member("unconfirmed", unconfirmed)
        }
    }
}

package import APITypes
import Access
import COpenAPI
import HTTPServer
import JSON
import Jute
import Node
package import Pipeline
import Routes

/// Answers that need no state of the ensemble.
package struct StaticResources: Sendable {
    let node: any NodeInterface
    let gate: OriginCheck
    let access: CommittedAccessList

    /// `GET /` and `GET /dashboard/{name}`. The files need no role, because they contain no data.
    package func readDashboard(_ call: Call) throws(Problem) -> Reply {
        let name = if case .name(let name) = call.match.target { name } else { "index.html" }
        return try file(name, call)
    }

    /// `GET /signed-in`, to which an issuer sends the browser back.
    package func readSignedIn(_ call: Call) throws(Problem) -> Reply {
        try file("signed-in.html", call)
    }

    /// `GET /client.js` and `GET /client/{name}`.
    package func readClient(_ call: Call) throws(Problem) -> Reply {
        let name =
            if case .name(let name) = call.match.target { "/client/" + name } else { "/client.js" }
        return try file(name, call)
    }

    private func file(_ name: String, _ call: Call) throws(Problem) -> Reply {
        guard let file = EmbeddedFile.named(name) else { throw Problem(.noRoute) }
        let type: StaticString =
            switch name.split(separator: ".").last {
            case "html": "text/html; charset=utf-8"
            case "css": "text/css; charset=utf-8"
            case "md": "text/plain; charset=utf-8"
            case "svg": "image/svg+xml"
            default: "text/javascript; charset=utf-8"
            }
        // The policy names the members, which foreign pages need not know.
        let policy = call.match.traits.contains(.anyOrigin) ? nil : contentPolicy
        // A browser keeps a file with its policy, so a new policy needs a new tag.
        let version =
            policy.map { "." + Digest.sha256(Array($0.utf8)).hexadecimal.prefix(16) } ?? ""
        let tag = EntityTag(opaque: Array((file.digest + version).utf8))
        if let known = try call.notModifiedResponse(
            tag, ReadCondition(headers: call.headers), zxid: node.servedZxid)
        {
            return .now(known)
        }
        let compressed = call.headers.acceptsGzip ? file.compressed : nil
        var response = call.response(
            zxid: node.servedZxid, tag: tag, type: type, compressed ?? file.content)
        if compressed != nil { response.headers.add("Content-Encoding", "gzip") }
        if let policy { response.headers.add("Content-Security-Policy", policy) }
        response.headers.add("X-Content-Type-Options", "nosniff")
        response.headers.add("Referrer-Policy", "no-referrer")
        return .now(response)
    }

    /// The page may load only its own files, and talk only to members. A policy cannot name an IPv6
    /// address, so the page does not continue with a member that has one.
    private var contentPolicy: String {
        let issuer = access.issuers.forSignIn?.signIn.map { [$0.token.origin] } ?? []
        let members = (gate.members + issuer).filter { !$0.contains("[") }.map { " " + $0 }.joined()
        return """
            default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
            connect-src 'self'\(members); base-uri 'none'; form-action 'none'; \
            frame-ancestors 'none'; require-trusted-types-for 'script'
            """
    }

    /// `GET /v1/openapi.json`.
    package func openAPI(_ call: Call) -> Reply {
        var size = 0
        let document = aviary_openapi(&size)
        return .now(
            call.response(
                zxid: node.servedZxid, Array(UnsafeBufferPointer(start: document, count: size))))
    }

    /// `GET /v1/problems/{code}`: the explanation of a problem code.
    package func explainProblem(_ call: Call) throws(Problem) -> Reply {
        guard case .name(let name) = call.match.target, let code = ProblemCode.named(name)
        else { throw Problem(.noRoute) }
        return .now(call.text(zxid: node.servedZxid, code.page))
    }

    /// `GET /v1/whoami`.
    package func whoAmI(_ call: Call) -> Reply {
        let credentials = call.credentials
        return .now(
            call.json(zxid: node.servedZxid) { json in
                json.member("name", credentials.principal?.name)
                json.member("role", credentials.role.rawValue)
                credentials.principal?.issued?.write(to: &json)
                let stored = access.table.list?.clients.credentials.last {
                    $0.principal.proof == credentials.principal?.proof
                }
                json.member("expires", ifPresent: stored?.expires)
                json.objects("subtrees", elements: credentials.principal?.grants ?? []) {
                    json, grant in
                    json.member("path", grant.subtree ?? .root)
                    json.member("role", grant.role.rawValue)
                }
                // A client learns only of the public subtrees in which it has a role.
                let published = access.publicSubtrees.paths.filter { top in
                    credentials.role(at: top) >= .read
                        || credentials.principal?.grants.contains {
                            $0.subtree?.isAtOrBelow(top) == true
                        } == true
                }
                if !published.isEmpty { json.member("public", published) }
                json.objects("identities", elements: credentials.publicIdentities) {
                    json, identity in
                    json.member("scheme", identity.scheme)
                    json.member("id", identity.id)
                }
            })
    }
}

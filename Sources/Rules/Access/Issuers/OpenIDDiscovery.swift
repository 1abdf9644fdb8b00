package import APITypes
import JSON
import JWT

/// A document that a node reads from an issuer.
package enum IssuerDocument: Equatable, Sendable {
    /// `authorities` is PEM; nil for the CAs of the system.
    case web(HTTPSURL, authorities: String?)
    /// A path at the API server of this node's pod.
    case kubernetes(path: String)
}

package typealias IssuerFetch = @Sendable (IssuerDocument) async throws -> [UInt8]

/// Learns an issuer's keys and endpoints (OpenID Connect Discovery 1.0).
package struct OpenIDDiscovery {
    let fetch: IssuerFetch

    package init(fetch: @escaping IssuerFetch) {
        self.fetch = fetch
    }

    private static let path: String = "/.well-known/openid-configuration"

    package func refreshed(_ known: Issuer) async throws(Problem) -> Issuer {
        if known.source == .given { return known }
        var issuer = known
        let url = issuer.terms.url
        let isLocal = issuer.source == .kubernetes
        let base = url.hasSuffix("/") ? String(url.dropLast()) : url
        let document = try await fetchJSON(
            isLocal
                ? .kubernetes(path: Self.path)
                : .web(requireHTTPSURL(base + Self.path, "URL"), authorities: issuer.authorities))
        guard let named = document["issuer"]?.string, !named.isEmpty else {
            throw Problem(.badIssuer, "The discovery document names no issuer.")
        }
        guard named.utf8.elementsEqual(url.utf8) || isLocal && url.isEmpty else {
            throw Problem(
                .badIssuer,
                "The discovery document names the issuer \(named.prefix(200)), and not \(url).")
        }
        issuer.terms.url = named
        if issuer.terms.isForSignIn { issuer.signIn = try signInSettings(in: document) }
        // Kubernetes' document may name a public copy of the keys, which must not get the pod's token.
        let set = try await fetchJSON(
            isLocal
                ? .kubernetes(path: "/openid/v1/jwks")
                : .web(
                    requireHTTPSURL(document["jwks_uri"]?.string, "jwks_uri"),
                    authorities: issuer.authorities))
        let keys = SigningKey.all(in: set)
        if keys.isEmpty {
            throw Problem(
                .badIssuer, "The issuer has no key for RS256 (at least 2,048 bits) or ES256.")
        }
        if Set(keys) != Set(issuer.terms.keys) { issuer.terms.keys = keys }
        return issuer
    }

    private func signInSettings(in document: JSONValue) throws(Problem) -> Issuer.SignIn {
        let supported =
            document["scopes_supported"]?.array?.compactMap(\.string) ?? ["email", "profile"]
        return Issuer.SignIn(
            authorization: try requireHTTPSURL(
                document["authorization_endpoint"]?.string, "authorization_endpoint"),
            token: try requireHTTPSURL(document["token_endpoint"]?.string, "token_endpoint"),
            scope: (["openid"] + ["email", "profile", "groups"].filter(supported.contains)).joined(
                separator: " "))
    }

    private func requireHTTPSURL(_ text: String?, _ name: String) throws(Problem) -> HTTPSURL {
        guard let address = HTTPSURL(text) else {
            throw Problem(.badIssuer, "The issuer's \(name) is missing, or is no HTTPS address.")
        }
        return address
    }

    private func fetchJSON(_ document: IssuerDocument) async throws(Problem) -> JSONValue {
        do {
            return try JSONParser.parse(await fetch(document))
        } catch let error as JSONError {
            throw Problem(.badIssuer, "The issuer's answer is no JSON: \(error)")
        } catch {
            throw Problem(.badIssuer, "The issuer's keys cannot be fetched: \(error).")
        }
    }
}

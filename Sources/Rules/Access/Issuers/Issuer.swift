package import APITypes
package import JSON
package import JWT

/// An issuer of JWTs that an administrator trusts.
package struct Issuer: Equatable, Sendable {
    package enum KeySource: String, Sendable {
        case discovery, kubernetes
        /// The administrator has given the keys, so no node calls the issuer.
        case given
    }

    /// What the dashboard needs for the code flow.
    package struct SignIn: Equatable, Sendable {
        let authorization: HTTPSURL
        package let token: HTTPSURL
        let scope: String

        package func write(to json: inout JSONWriter) {
            json.member("authorizationEndpoint", authorization.text)
            json.member("tokenEndpoint", token.text)
            json.member("scope", scope)
        }
    }

    package let name: String
    package var terms: TokenRequirements
    package var source: KeySource = .discovery
    /// The CA certificates for the calls to the issuer, as PEM; nil for those of the system.
    var authorities: String?
    package var signIn: SignIn?

    /// What replacing `old` by this issuer changes, as sentences for the administrator.
    package func changes(from old: Issuer) -> [String] {
        var changes: [String] = []
        if terms.audience != old.terms.audience {
            changes.append(
                "Tokens for the audience \(old.terms.audience) are now refused. To accept both audiences, trust the URL under two names."
            )
        }
        if terms.nameClaim != old.terms.nameClaim {
            changes.append(
                "Names now come from \(terms.nameClaim), and not from \(old.terms.nameClaim).")
        }
        if terms.isForSignIn != old.terms.isForSignIn {
            changes.append(
                "The dashboard \(terms.isForSignIn ? "now" : "no longer") signs in with this issuer."
            )
        }
        if source != old.source {
            changes.append("The source of the keys is now \(source), and not \(old.source).")
        }
        if authorities != old.authorities {
            changes.append("Calls to the issuer now trust other CA certificates.")
        }
        if Set(terms.keys) != Set(old.terms.keys) {
            changes.append("The stored keys are replaced.")
        }
        return changes
    }

    /// What the administrator has stated, without what a fetch can change.
    package var stated: Issuer {
        var stated = self
        stated.terms.keys = []
        stated.signIn = nil
        return stated
    }
}

extension Issuer {
    init(_ json: JSONValue) {
        name = json["name"]?.string ?? ""
        terms = TokenRequirements(
            url: json["url"]?.string ?? "", audience: json["audience"]?.string ?? "")
        terms.nameClaim = json["nameClaim"]?.string ?? "sub"
        terms.isForSignIn = json["signIn"] == .bool(true)
        terms.keys = SigningKey.all(in: json)
        source = json["source"]?.string.flatMap(KeySource.init) ?? .given
        authorities = json["ca"]?.string
        if let authorization = HTTPSURL(json["authorizationEndpoint"]?.string),
            let token = HTTPSURL(json["tokenEndpoint"]?.string)
        {
            signIn = SignIn(
                authorization: authorization, token: token, scope: json["scope"]?.string ?? "openid"
            )
        }
    }

    package func write(to json: inout JSONWriter) {
        json.member("name", name)
        json.member("url", terms.url)
        json.member("audience", terms.audience)
        json.member("nameClaim", terms.nameClaim)
        json.member("signIn", terms.isForSignIn)
        json.member("keys", terms.keys)
        json.member("source", source.rawValue)
        json.member("ca", ifPresent: authorities)
        signIn?.write(to: &json)
    }

    /// Reads the body of `PUT /v1/issuers/{name}`.
    package init(name: String, request bytes: [UInt8]) throws(Problem) {
        let form = #"The body must be like {"url":"https://id.example.org","audience":"aviary"}."#
        let body = try JSONObject(
            bytes, ["url", "audience", "nameClaim", "signIn", "kubernetes", "ca", "keys"],
            else: form)
        func text(_ name: StaticString, maxLength: Int = 1_024) throws(Problem) -> String? {
            try body.value(name, "a text of 1 to \(maxLength) bytes") {
                $0.string.flatMap { 1...maxLength ~= $0.utf8.count ? $0 : nil }
            }
        }
        try ClientRegistry.check(name: name)
        guard let audience = try text("audience") else { throw Problem(.badRequest, form) }
        self.name = name
        terms = TokenRequirements(url: try text("url") ?? "", audience: audience)
        terms.nameClaim = try text("nameClaim") ?? "sub"
        terms.isForSignIn = try body.flag("signIn")
        authorities = try text("ca", maxLength: 16 << 10)
        if try body.flag("kubernetes") {
            source = .kubernetes
        } else if body["keys"] != nil {
            source = .given
            terms.keys = SigningKey.all(in: .object(body))
            guard 1...100 ~= terms.keys.count else {
                throw Problem(
                    .badRequest,
                    "The key set needs 1 to 100 keys for RS256 (at least 2,048 bits) or ES256.")
            }
        }
        guard terms.url.isEmpty == (source == .kubernetes),
            source != .kubernetes || body["keys"] == nil
        else {
            throw Problem(
                .badRequest, "Give the issuer's URL, or else kubernetes without a URL and keys.")
        }
        guard source == .discovery || !terms.isForSignIn && authorities == nil else {
            throw Problem(
                .badRequest,
                "Signing in and a CA are not possible with given keys, or with Kubernetes.")
        }
        guard source != .discovery || HTTPSURL(terms.url) != nil && !terms.url.contains("?")
        else {
            throw Problem(
                .badRequest,
                "The issuer's URL must begin with https://, and have no user, query or fragment.")
        }
    }
}

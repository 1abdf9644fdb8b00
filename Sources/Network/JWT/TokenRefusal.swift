import JSON

/// Why a JWT is not accepted. Anonymous clients see it, so it repeats nothing that an administrator
/// has set.
package struct TokenRefusal: Error, Equatable, Sendable {
    package enum Check: String, CaseIterable, Sendable {
        case form, type, algorithm, issuer, audience, expired, early, lifetime, key, signature,
            subject, name
    }

    package let check: Check
    /// The URL of the trusted issuer whose newer keys might make the token valid.
    package var issuer: String?
    /// What identifies the unknown key: its `kid`, or else the signature.
    package var unknownKey: [UInt8] = []
    /// For `name`: the cause and the remedy.
    private var aboutName: String = ""

    /// The claims in which the usual providers put the name of a person or a program.
    private static let usualNameClaims: [String] = [
        "email", "preferred_username", "upn", "cognito:username", "username", "client_id", "sub",
    ]

    package init(_ check: Check) { self.check = check }

    /// The refusal of a signed token that has no usable name.
    init(nameClaim: String, in claims: Claims) {
        check = .name
        let cause =
            if claims[nameClaim] != nil {
                "is no usable text"
            } else if nameClaim == "email", claims.object["email"] != nil {
                "is an `email` whose `email_verified` is not true"
            } else {
                "is missing"
            }
        let usable = Self.usualNameClaims.filter { claims.name(in: $0) != nil }
        aboutName =
            "\(cause). For `aviary access trust --name-claim`, this token has: \(usable.joined(separator: ", "))"
    }

    package var reason: String {
        switch check {
        case .form: "The token is no signed JWT of at most 16 KiB, or its header has `crit`."
        case .type: "The JWT is no bearer token: see its `typ`, `cty`, `events` or `cnf`."
        case .algorithm: "The token's `alg` must be RS256 or ES256."
        case .issuer: "The ensemble does not trust the token's issuer (`iss`)."
        case .audience:
            "The token is for another audience (`aud`, `azp`) than the ensemble expects from its issuer."
        case .expired: "The token has expired."
        case .early:
            "The token is not valid yet (`nbf`). Compare the clocks of the issuer and this node."
        case .lifetime: "The token needs an expiry (`exp`) within the next 24 hours."
        case .key: "The token's key (`kid`) is not among the keys of its issuer."
        case .signature: "The token's signature is wrong."
        case .subject: "The token has no usable subject (`sub`)."
        case .name:
            "The claim that names the token's owner \(aboutName)."
        }
    }
}

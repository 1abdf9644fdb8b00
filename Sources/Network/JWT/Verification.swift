import JSON
import TLS

/// What the tokens of one issuer must fulfil.
package struct TokenRequirements: Equatable, Sendable {
    package var url: String
    package var audience: String
    package var nameClaim: String = "sub"
    /// Whether the audience is a client of OpenID Connect.
    package var isForSignIn: Bool = false
    package var keys: [SigningKey] = []

    package init(url: String, audience: String) {
        self.url = url
        self.audience = audience
    }
}

/// A JWT that has passed all checks.
package struct VerifiedToken: Sendable {
    package let issuer: String
    /// That of the terms which have accepted it.
    package let audience: String
    package let subject: String
    package let name: String
    /// The first moment at which it is refused, in milliseconds since 1970.
    package let end: Int64
    package let key: SigningKey
    /// The token without its signature, so it is no secret. Parsed claims would need much more memory.
    package let unsigned: [UInt8]

    package var claims: Claims {
        guard let parts = TokenParts(unsigned) else {
            preconditionFailure("a verified token has been parsed")
        }
        return parts.claims
    }

    /// The same checks with other terms, without the cost of the signature.
    package func verifiedAgain(by issuers: [TokenRequirements], now: Int64) throws(TokenRefusal)
        -> VerifiedToken
    {
        try verify(unsigned, by: issuers, now: now) { candidate, _, _ in candidate == key }
    }
}

private let dot: UInt8 = UInt8(ascii: ".")

private struct TokenParts {
    let header: Claims
    let claims: Claims
    let message: [UInt8]
    let signature: [UInt8]

    init?(_ token: [UInt8]) {
        guard token.count <= 16 << 10 else { return nil }
        let parts = token.split(separator: dot, maxSplits: 3, omittingEmptySubsequences: false)
        guard parts.count == 3, let header = Base64URL.decode(parts[0]).flatMap(Claims.init),
            let claims = Base64URL.decode(parts[1]).flatMap(Claims.init),
            let signature = Base64URL.decode(parts[2])
        else { return nil }
        self.header = header
        self.claims = claims
        self.signature = signature
        message = Array(token[..<parts[1].endIndex])
    }
}

/// Whether a token is meant as a JWT. In base64, a JSON object begins with `ey` or `ew`.
package func looksLikeJWT(_ token: ArraySlice<UInt8>) -> Bool {
    token.count >= 32 && ["ey", "ew"].contains { token.starts(with: $0.utf8) }
        && token.count { $0 == dot } >= 2
}

/// The claim `exp`, in milliseconds since 1970. Nothing is verified, so it is only for messages.
package func statedExpiry(ofJWT token: [UInt8]) -> Int64? {
    TokenParts(token)?.claims.time("exp").flatMap { Int64(exactly: 1_000 * $0.rounded(.down)) }
}

package typealias SignatureCheck = (SigningKey, _ message: [UInt8], _ signature: [UInt8]) -> Bool

/// Checks a JWT. `now` is in milliseconds since 1970. Without `isSigned`, GnuTLS checks the signature.
///
/// - Source: docs/internals/trust.md, "Issuers".
package func verify(
    _ token: [UInt8], by issuers: [TokenRequirements], now: Int64, isSigned: SignatureCheck? = nil
)
    throws(TokenRefusal) -> VerifiedToken
{
    guard let parts = TokenParts(token), parts.header["crit"] == nil else {
        throw TokenRefusal(.form)
    }
    let claims = parts.claims
    let type = (parts.header["typ"] ?? .text("jwt")).string?.lowercased().trimmingPrefix(
        "application/")
    guard ["jwt", "jose", "at+jwt"].contains(type), parts.header["cty"] == nil,
        claims["events"] == nil, claims["cnf"] == nil
    else { throw TokenRefusal(.type) }
    guard ["RS256", "ES256"].contains(parts.header["alg"]?.string) else {
        throw TokenRefusal(.algorithm)
    }
    let known = issuers.filter { claims["iss"] == .text($0.url) }
    if known.isEmpty { throw TokenRefusal(.issuer) }
    // Only one set of terms judges a token, so a refusal by one is no way into another.
    let addressed = known.filter { isAddressed(claims, to: $0) }
    guard let terms = addressed.first(where: \.isForSignIn) ?? addressed.first else {
        throw TokenRefusal(.audience)
    }
    // The signature comes after the cheap checks, so that an old token causes no call to the issuer.
    let end = try validatedExpiry(of: claims, now: now)
    let key = try signer(of: parts, by: terms, isSigned ?? { $0.key.hasSigned($1, with: $2) })
    guard let subject = claims.name(in: "sub") else { throw TokenRefusal(.subject) }
    guard let name = claims.name(in: terms.nameClaim) else {
        throw TokenRefusal(nameClaim: terms.nameClaim, in: claims)
    }
    return VerifiedToken(
        issuer: terms.url, audience: terms.audience, subject: subject, name: name, end: end,
        key: key,
        unsigned: parts.message + [dot])
}

private func isAddressed(_ claims: Claims, to terms: TokenRequirements) -> Bool {
    let own = JSONValue.text(terms.audience)
    let audiences = claims["aud"].map { $0.array ?? [$0] } ?? []
    let isOfOtherClient = terms.isForSignIn && audiences.count > 1 && claims["azp"] != own
    return audiences.contains(own) && !isOfOtherClient
}

private func validatedExpiry(of claims: Claims, now: Int64) throws(TokenRefusal) -> Int64 {
    let skew: Double = 60
    let seconds = Double(now) / 1_000
    guard let expiry = claims.time("exp")?.rounded(.down), expiry <= seconds + 86_400 + skew else {
        throw TokenRefusal(.lifetime)
    }
    guard seconds < expiry + skew else { throw TokenRefusal(.expired) }
    guard claims["nbf"] == nil || claims.time("nbf") ?? .infinity <= seconds + skew else {
        throw TokenRefusal(.early)
    }
    return 1_000 * Int64(expiry + skew)
}

private func signer(of parts: TokenParts, by terms: TokenRequirements, _ isSigned: SignatureCheck)
    throws(TokenRefusal) -> SigningKey
{
    let id = parts.header["kid"]?.string
    let candidates = terms.keys.filter {
        parts.header["alg"] == .text($0.algorithm) && (id == nil || $0.id == id)
    }
    if let key = candidates.prefix(4).first(where: { isSigned($0, parts.message, parts.signature) })
    {
        return key
    }
    var refusal = TokenRefusal(id == nil || candidates.isEmpty ? .key : .signature)
    refusal.issuer = terms.url
    refusal.unknownKey = id.map { Array($0.utf8) } ?? parts.signature
    throw refusal
}

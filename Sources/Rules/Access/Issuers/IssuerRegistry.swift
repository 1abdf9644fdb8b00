package import APITypes
package import JSON
package import JWT
import Jute

/// The trusted issuers in the access list, and the rules for their tokens.
///
/// - Source: docs/internals/trust.md, "Issuers".
package struct IssuerRegistry: Equatable, Sendable {
    package private(set) var issuers: [Issuer] = []
    package private(set) var rules: [ClaimRule] = []

    package init() {}

    package var terms: [TokenRequirements] { issuers.map(\.terms) }
    package var forSignIn: Issuer? { issuers.first { $0.signIn != nil } }

    package subscript(name: String) -> Issuer? { issuers.first { $0.name == name } }

    /// For the preview of a restore.
    package var summary: [String] {
        issuers.map {
            "Issuer:    \($0.name) is \($0.terms.url), for the audience \($0.terms.audience)"
        }
            + rules.map { "Rule:      " + $0.summary }
    }

    /// Adds an issuer, or replaces its settings and keys.
    package mutating func trust(_ new: Issuer) throws(Problem) {
        let others = issuers.filter { $0.name != new.name }
        if let old = self[new.name], old.terms.url != new.terms.url {
            throw Problem(
                .nameExists,
                "\(old.name) is the issuer \(old.terms.url). Choose another name, or distrust it first."
            )
        }
        if let same = others.first(where: {
            ($0.terms.url, $0.terms.audience) == (new.terms.url, new.terms.audience)
        }) {
            throw Problem(
                .nameExists,
                "This issuer is trusted already, as \(same.name). A second name needs another audience."
            )
        }
        if new.signIn != nil, let other = others.first(where: { $0.signIn != nil }) {
            throw Problem(
                .nameExists, "The dashboard signs in with only one issuer, which is \(other.name).")
        }
        issuers = (others + [new]).sorted { $0.name < $1.name }
    }

    /// - Returns: The names of the issuer's rules, which are removed too.
    package mutating func distrust(_ name: String) throws(Problem) -> [String] {
        _ = try issuer(named: name)
        let removed = rules.filter { $0.issuer == name }.map(\.name)
        issuers.removeAll { $0.name == name }
        rules.removeAll { $0.issuer == name }
        return removed
    }

    package mutating func add(_ rule: ClaimRule) throws(Problem) {
        try rule.requireSelective(by: issuer(named: rule.issuer).terms)
        try requireNoRule(rule.name)
        rules = (rules + [rule]).sorted { $0.name < $1.name }
    }

    /// Keeps only the issuers and rules that a later state has too, with its keys.
    mutating func restrict(to later: IssuerRegistry) {
        issuers = later.issuers.filter { self[$0.name]?.terms.url == $0.terms.url }
        rules = rules.filter { later.rules.contains($0) && self[$0.issuer] != nil }
    }

    /// Nil removes the issuer, with its rules.
    mutating func replace(_ name: String, with other: Issuer?) {
        issuers = issuers.compactMap { $0.name == name ? other : $0 }
        if other == nil { rules.removeAll { $0.issuer == name } }
    }

    mutating func removeRule(_ name: String) -> ClaimRule? {
        rules.firstIndex { $0.name == name }.map { rules.remove(at: $0) }
    }

    package func requireNoRule(_ name: String) throws(Problem) {
        guard rules.contains(where: { $0.name == name }) else { return }
        throw Problem(
            .nameExists,
            "A rule has the name \(name). Choose another name, or replace or revoke that rule.")
    }

    private func issuer(named name: String) throws(Problem) -> Issuer {
        guard let issuer = self[name] else {
            throw Problem(
                .noName,
                "There is no such issuer. `aviary access list` shows the issuers and rules.")
        }
        return issuer
    }

    /// The owner of a token that was verified by `terms`, with the rights of all matching rules.
    package func principal(of token: VerifiedToken, proof: Principal.Proof) -> Principal {
        guard
            let issuer = issuers.first(where: {
                ($0.terms.url, $0.terms.audience) == (token.issuer, token.audience)
            })
        else {
            preconditionFailure("the token was verified by another list")
        }
        let claims = token.claims
        let matching = rules.filter { $0.issuer == issuer.name && $0.matches(claims) }
        let grants = matching.flatMap(\.grants)
        let everywhere = grants.filter { $0.subtree == nil }.map(\.role).max() ?? Role.none
        let further = grants.reduce(into: [Principal.Grant]()) {
            if $1.role > everywhere, !$0.contains($1) { $0.append($1) }
        }
        return Principal(
            name: Self.truncatedName("\(issuer.name):\(token.name)"), role: everywhere,
            proof: proof,
            further: further,
            issued: IssuedIdentity(token, issuer: issuer.name, rules: matching.map(\.name)))
    }

    /// The history keeps 128 bytes of an author.
    private static func truncatedName(_ name: String) -> String {
        guard name.utf8.count > 128 else { return name }
        var start = String(name.unicodeScalars.prefix(111))
        while start.utf8.count > 111 { start.unicodeScalars.removeLast() }
        return start + "~" + storedHash(of: name).prefix(16)
    }
}

extension IssuerRegistry {
    init(_ json: JSONValue) {
        issuers = json[all: "issuers"].map(Issuer.init)
        // A damaged rule gives no rights.
        rules = json[all: "rules"].compactMap { try? ClaimRule($0) }
    }

    package func write(to json: inout JSONWriter) {
        json.objects("issuers", elements: issuers) { $1.write(to: &$0) }
        json.objects("rules", elements: rules) { $1.write(to: &$0) }
    }
}

/// What a principal's JWT has proven.
package final class IssuedIdentity: Sendable {
    package let token: VerifiedToken
    package let issuer: String
    /// The names of the matching rules.
    package let rules: [String]

    init(_ token: VerifiedToken, issuer: String, rules: [String]) {
        self.token = token
        self.issuer = issuer
        self.rules = rules
    }

    package var end: Int64 { token.end }
    package var subject: String { token.subject }
    /// Two people can have one name, but not one subject.
    package var owner: String { "\(token.issuer)\n\(token.subject)" }

    package func write(to json: inout JSONWriter) {
        json.member("issuer", issuer)
        json.member("rules", rules)
        json.member("claims", JSONValue.object(token.claims.object))
    }
}

import ArgumentParser
import AviaryKit
import JSON

/// The options with which `aviary access add` makes a rule instead of a token.
struct RuleOptions: ParsableArguments {
    @Option(
        help: .init(
            "Make no token, but give the rights to tokens of this issuer.", valueName: "name"))
    var issuer: String?
    @Option(
        help: .init(
            "A claim that must equal the value, or be a list with it. If repeated, all must match.",
            valueName: "claim=value"))
    var claim: [String] = []

    private var claims: [String: String] {
        claim.map { $0.split(separator: "=", maxSplits: 1) }.reduce(into: [:]) { claims, parts in
            if parts.count == 2 { claims[String(parts[0])] = String(parts[1]) }
        }
    }

    func validate() throws {
        if (issuer == nil) != claim.isEmpty {
            throw ValidationError("A rule needs both --issuer and --claim.")
        }
        if claims.count != claim.count {
            throw ValidationError(
                "Each --claim is CLAIM=VALUE, with another claim. For a second value, add a second rule."
            )
        }
    }

    func add(_ name: String, rights: [String], replaces: Bool, _ client: EnsembleClient)
        async throws(AviaryError) -> JSONValue
    {
        if claims.values.contains(where: { $0.contains("*") }) {
            throw AviaryError(.usage, "claims have no patterns, so * would match only itself")
        }
        if claims["email"] != nil {
            printNotice("this rule matches only tokens whose email_verified is true")
        }
        let request = Request(.POST, "/v1/rules").with { json in
            json.member("name", name)
            json.member("issuer", issuer)
            json.member("claims", strings: claims)
            json.member("rights", rights)
            json.member("replace", replaces)
        }
        let answer = try await client.send(request).json()
        if let warning = answer["warning"]?.string { printNotice("warning: " + warning) }
        return answer
    }
}

/// Prints the issuers and rules of `/v1/access`.
func outputIssuers(in list: JSONValue) {
    let issuers = list[all: "issuers"].map {
        [
            $0[cell: "name"], $0[cell: "url"], $0[cell: "audience"], $0[cell: "nameClaim"],
            "\($0[all: "keys"].count) (\($0[cell: "source"]))",
            $0["signIn"] == .bool(true) ? "yes" : "no",
        ]
    }
    if issuers.isEmpty { return }
    let rules = list[all: "rules"].map { rule in
        [
            rule[cell: "name"], rule[all: "rights"].compactMap(\.string).joined(separator: " "),
            rule[cell: "issuer"],
            (rule["claims"]?.strings ?? [:]).sorted(by: <).map { "\($0)=\($1)" }.joined(
                separator: " "),
        ]
    }
    output(line: "")
    output(table: [["ISSUER", "URL", "AUDIENCE", "NAME CLAIM", "KEYS", "SIGN-IN"]] + issuers)
    output(line: "")
    output(table: [["RULE", "RIGHTS", "ISSUER", "CLAIMS"]] + rules)
    for warning in list[all: "warnings"].compactMap(\.string) {
        printNotice("warning: " + warning)
    }
}

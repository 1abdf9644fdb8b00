package import APITypes
package import JSON
import JWT

/// The rights of each token of one issuer that has certain claims.
package struct ClaimRule: Equatable, Sendable {
    package let name: String
    let issuer: String
    let claims: [String: String]
    let rights: [String]
    let grants: [Principal.Grant]

    /// All tokens of an issuer can have the same values of these.
    private static let commonClaims: Set<String> = [
        "iss", "aud", "exp", "nbf", "iat", "typ", "ver", "nonce", "email_verified",
    ]
    /// Any project of a CI service can give its jobs the same values of these.
    private static let jobClaims: Set<String> = [
        "ref", "ref_type", "ref_path", "ref_protected", "head_ref", "base_ref", "sha",
        "ci_config_sha", "workflow", "workflow_sha",
        "job_workflow_sha", "environment", "environment_protected", "environment_action",
        "deployment_tier", "event_name",
        "pipeline_source", "job_source", "project_visibility", "repository_visibility",
        "runner_environment", "user_access_level", "run_number", "run_attempt", "runner_id",
    ]

    /// Reads a request, or an entry of the access list.
    package init(_ json: JSONValue) throws(Problem) {
        guard let name = json["name"]?.string, let issuer = json["issuer"]?.string,
            case .object(let stated)? = json["claims"],
            stated.members.count <= 20, json[all: "rights"].count <= 100
        else {
            throw Problem(
                .badRequest,
                "A rule needs a name, an issuer, at most 20 claims and at most 100 rights.")
        }
        try ClientRegistry.check(name: name)
        self.name = name
        self.issuer = issuer
        claims = JSONValue.object(stated).strings
        rights = json[all: "rights"].map { $0.string ?? "" }
        guard claims.count == stated.members.count,
            claims.allSatisfy({ [$0, $1].allSatisfy { 1...1_024 ~= $0.utf8.count } })
        else {
            throw Problem(
                .badRequest, "The name and the value of a claim are texts of 1 to 1,024 bytes.")
        }
        do {
            grants = try TokensFileEntries.parsePrincipal(
                name: name, proof: storedHash(of: ""), rights: rights
            )
            .grants
        } catch {
            throw Problem(.badRequest, "The rights cannot be used: \(error.description).")
        }
    }

    /// Refuses claims that anybody with an account at the issuer could have.
    func requireSelective(by terms: TokenRequirements) throws(Problem) {
        guard
            claims.contains(where: {
                !Self.commonClaims.contains($0) && ($0, $1) != ("azp", terms.audience)
            })
        else {
            throw Problem(
                .badRequest,
                "A rule needs a claim that tells the issuer's tokens apart, such as sub or groups.")
        }
        let owners: Set<String> = [
            "sub", "repository", "repository_id", "repository_owner", "repository_owner_id",
            "enterprise_id",
        ]
        if terms.url == "https://token.actions.githubusercontent.com",
            owners.isDisjoint(with: claims.keys)
        {
            throw Problem(
                .badRequest,
                "Any repository on GitHub could match this rule. Add the claim repository_id.")
        }
        if terms.url == "https://gitlab.com", warning != nil {
            throw Problem(
                .badRequest,
                "Any project on GitLab could match this rule. Add the claim project_id.")
        }
    }

    /// A warning if any project of a CI service could match the rule, because its claims describe a
    /// job (such as its branch) but name no project. Otherwise nil.
    package var warning: String? {
        guard Set(claims.keys).subtracting(Self.commonClaims).isSubset(of: Self.jobClaims) else {
            return nil
        }
        return
            "Any project at \(issuer) can match the rule \(name). Add a claim such as project_id or repository_id."
    }

    var isForAdministrators: Bool { grants.contains { $0.role == .admin } }

    package var summary: String {
        let conditions = claims.sorted(by: <).map { "\($0)=\($1)" }.joined(separator: " and ")
        return
            "\(name) gives \(rights.joined(separator: " ")) to tokens of \(issuer) with \(conditions)"
    }

    func matches(_ token: Claims) -> Bool { !claims.isEmpty && claims.allSatisfy(token.has) }

    package func write(to json: inout JSONWriter) {
        json.member("name", name)
        json.member("issuer", issuer)
        json.member("claims", strings: claims)
        json.member("rights", rights)
    }
}

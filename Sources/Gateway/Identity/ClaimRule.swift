import JSON
import JWT

/// The rights of each token of one issuer that has certain claims.
struct ClaimRule: Equatable, Sendable {
    let name: String
    let issuer: String
    let claims: [String: String]
    let rights: [String]
    let grants: [Principal.Grant]

    /// Anybody with an account at the issuer could fulfil a rule that has only such claims.
    private static let commonClaims: Set<String> = [
        "iss", "aud", "exp", "nbf", "iat", "email_verified",
    ]

    /// Reads a request, or an entry of the access list.
    init(_ json: JSONValue) throws(Problem) {
        guard let name = json["name"]?.string, let issuer = json["issuer"]?.string,
            case .object(let stated)? = json["claims"],
            stated.members.count <= 20, json[all: "rights"].count <= 100
        else {
            throw Problem(
                .badRequest,
                "A rule needs a name, an issuer, at most 20 claims and at most 100 rights.")
        }
        try ClientRoll.check(name: name)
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
        guard !Self.commonClaims.isSuperset(of: claims.keys) else {
            throw Problem(
                .badRequest,
                "A rule needs a claim that tells the issuer's tokens apart, such as sub or groups.")
        }
        do {
            grants = try Principals.principal(name: name, proof: storedHash(of: ""), rights: rights)
                .grants
        } catch {
            throw Problem(.badRequest, "The rights cannot be used: \(error.description).")
        }
    }

    var isForAdministrators: Bool { grants.contains { $0.role == .admin } }

    var summary: String {
        let conditions = claims.sorted(by: <).map { "\($0)=\($1)" }.joined(separator: " and ")
        return
            "\(name) gives \(rights.joined(separator: " ")) to tokens of \(issuer) with \(conditions)"
    }

    func matches(_ token: Claims) -> Bool { claims.allSatisfy(token.has) }

    func write(to json: inout JSONWriter) {
        json.member("name", name)
        json.member("issuer", issuer)
        json.member("claims", strings: claims)
        json.member("rights", rights)
    }
}

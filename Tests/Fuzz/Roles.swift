import Access
import HTTPServer
import Jute
import Simulation

/// Clients with few rights, and what they must never achieve.
enum Roles {
    /// Each token is the name of its owner.
    static let principals: TokensFileEntries = {
        let lines = [
            ("nobody", "none", ""), ("reader", "read", ""), ("tenant", "write", "/tenant"),
            ("owner", "owner", "/a"),
        ]
        .map { "\($0) \($1) \(Digest.sha256(Array($0.utf8)).hexadecimal) \($2)\n" }
        return TokensFileEntries(parsing: Array(lines.joined().utf8))
    }()

    private static let samples = [
        ("Authorization", "Bearer nobody"), ("Authorization", "Bearer reader"),
        ("Authorization", "Bearer tenant"), ("Authorization", "Bearer owner"),
        ("Authorization", "Basic dTpw"),
        ("Aviary-Auth", "digest u:p"), ("Aviary-Peer", "1.ff.00"), ("X-Forwarded-For", "10.0.0.1"),
    ]

    static func headers(using random: inout SeededGenerator) -> [Header] {
        samples.shuffled(using: &random).prefix(.random(in: 1...2, using: &random)).map {
            name, text in
            var value = Array(text.utf8)
            if random.oneIn(8) { value.mutate(using: &random) }
            let mutated = String(decoding: value, as: UTF8.self)
            return Header(name: name, value: Request.allowed(inHeader: mutated))
        }
    }

    static func check(_ response: HTTPResponse, to request: Request) {
        guard response.status < 400, request.method != "OPTIONS" else { return }
        // The files of the dashboard need no role.
        if response.headers.value(of: "Content-Security-Policy") != nil { return }
        func isBelow(_ starts: String...) -> Bool {
            starts.contains(where: request.target.hasPrefix)
        }
        let isAllowed =
            switch request.headers.first(where: { $0.name == "Authorization" })?.value {
            case "Bearer nobody":
                isBelow("/livez", "/readyz", "/v1/whoami", "/client", "/v1/sign-in", "/signed-in")
            case "Bearer reader": ["GET", "HEAD"].contains(request.method) || isBelow("/v1/reads")
            // No request names the subtree of this client.
            case "Bearer tenant":
                !isBelow(
                    "/v1/znodes", "/v1/children", "/v1/acl", "/v1/transactions", "/v1/reads",
                    "/v1/events", "/v1/locks", "/v1/elections", "/v1/tree", "/v1/history",
                    "/v1/quotas", "/v1/documents", "/v1/undo", "/v1/rollbacks", "/v1/forget")
            case "Bearer owner":
                !isBelow(
                    "/v1/forget", "/v1/snapshots", "/v1/recovery", "/v1/watchers",
                    "/v1/access", "/v1/public", "/v1/clients", "/v1/issuers", "/v1/rules")
                    && !["b", "e", "l", "q"].contains { other in
                        isBelow(
                            "/v1/znodes/" + other, "/v1/documents/" + other, "/v1/tree/" + other)
                    }
            default: true
            }
        precondition(isAllowed, "\(response.status) to \(request)")
    }
}

import Access
import GatewayTesting
import HTTPServer
import JSON
import Jute
import Pipeline
import ZnodeTree

/// Who sends a request. All but the administrator are watchers, from whom values can be secret.
enum Client: String, CaseIterable {
    case administrator
    /// It owns the whole tree, but no ACL names it.
    case owner
    /// An owner whom some ACLs name.
    case team
    case anonymous

    static let watchers = allCases.filter { $0 != .administrator }

    static var options: GatewayOptions {
        var options = GatewayOptions()
        options.requestTimeout = .seconds(120)
        options.access.trustsLocalClients = false
        let lines = [
            (administrator, "admin", ""), (owner, "owner", ""), (team, "owner", "write:/team"),
        ]
        .map { "\($0) \($1) \(storedHash(of: $0.token)) \($2)\n" }
        options.access.principals = TokensFileEntries(parsing: Array(lines.joined().utf8))
        return options
    }

    var token: String { rawValue + String(repeating: "-", count: 32) }

    /// This does not use the product's rule, which is under test.
    func mayRead(_ path: String, _ acl: [ACL]) -> Bool {
        let names = acl.filter { $0.permissions.contains(.read) }.map(\.identity.id)
        let isOpen = names.contains("anyone")
        return switch self {
        case .administrator: true
        case .owner: isOpen
        case .team: isOpen || names.contains("write:/team")
        case .anonymous: isOpen && path.hasPrefix(Places.published + "/")
        }
    }
}

/// The ACLs that operations state.
enum Protection: CaseIterable {
    case password, vault, team, vaultAndTeam

    static let open = entry("world", "anyone")

    var entries: String {
        let (vault, team) = (
            Self.entry("right", "write:/vault"), Self.entry("right", "write:/team")
        )
        return switch self {
        case .password: Self.entry("digest", "ann:hash")
        case .vault: vault
        case .team: team
        case .vaultAndTeam: vault + "," + team
        }
    }

    private static func entry(_ scheme: String, _ id: String) -> String {
        #"{"scheme":"\#(scheme)","id":"\#(id)","perms":["read","write","create","delete","admin"]}"#
    }
}

struct Request {
    var method = HTTPMethod.get
    var target: String
    var body = ""
    var ifMatch: String?

    init(_ method: HTTPMethod = .get, _ target: String, _ body: String = "", ifMatch: String? = nil)
    {
        (self.method, self.target, self.body, self.ifMatch) = (method, target, body, ifMatch)
    }
}

struct Answer {
    let status: Int
    let tag: String?
    let body: [UInt8]

    var isSuccess: Bool { status < 300 }
    var text: String { String(decoding: body, as: UTF8.self) }
    var json: JSONValue { get throws { try JSONParser.parse(body) } }
}

extension LoneGateway {
    func send(_ request: Request, as client: Client) async -> Answer {
        var headers = client == .anonymous ? [] : [("Authorization", "Bearer \(client.token)")]
        if let tag = request.ifMatch { headers.append(("If-Match", tag)) }
        let response = await send(request.method, request.target, request.body, headers)
        return Answer(
            status: response.status, tag: response.headers["ETag"], body: await response.wholeBody)
    }
}

extension JSONValue {
    var encoded: [UInt8] {
        var json = JSONWriter()
        write(to: &json)
        return json.bytes
    }
}

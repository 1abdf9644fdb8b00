import GatewayTesting
import HTTPServer
import JSON
import Jute
import Pipeline

@testable import Access

typealias Header = (name: String, value: String)

/// Two owners with one name, and a third one. Each token is the name of its subtree.
enum Teams {
    static func principals(_ lines: [(token: String, name: String, subtree: String)])
        -> TokensFileEntries
    {
        let text = lines.map { "\($1) owner \(Digest.sha256(Array($0.utf8)).hexadecimal) \($2)\n" }
        return TokensFileEntries(parsing: Array(text.joined().utf8))
    }

    static var options: GatewayOptions {
        var options = GatewayOptions()
        options.requestTimeout = .seconds(120)
        options.access.principals = principals([
            ("app", "deploy", "/app"), ("b", "deploy", "/b"), ("c", "carol", "/c"),
        ])
        return options
    }

    static func token(_ token: String) -> Header { ("Authorization", "Bearer \(token)") }

    /// An ACL that gives everyone these permissions.
    static func acl(_ permissions: [String]) -> String {
        #"[{"scheme":"world","id":"anyone","perms":\#(permissions)}]"#
    }
}

extension HTTPResponse {
    var zxid: String { headers["Aviary-Zxid"] ?? "" }
    /// The condition that approves this dry run.
    var approval: Header { ("If-Match", headers["ETag"] ?? #""none""#) }
}

extension LoneGateway {
    @discardableResult
    func patch(_ json: String, _ headers: Header...) async -> HTTPResponse {
        await send(.patch, "/v1/documents/app", json, headers)
    }

    var document: String {
        get async { String(await get("/v1/documents/app").text.dropLast()) }
    }

    /// Sends a dry run, and then its write. `members` are those of the body.
    @discardableResult
    func confirm(_ resource: String, _ members: String, _ headers: Header...) async -> (
        dry: HTTPResponse, done: HTTPResponse
    ) {
        let dry = await send(.post, "/v1/" + resource, #"{\#(members),"dryRun":true}"#, headers)
        let approval = resource == "undo" ? [] : [dry.approval]
        return (dry, await send(.post, "/v1/" + resource, "{\(members)}", headers + approval))
    }
}

package import AviaryKit
import JSON

/// How far a managed node has come since its set-up.
package struct JoinProgress: Sendable {
    package let isJoining: Bool
    /// The lines `server.N` and `version`.
    package let members: [UInt8]
    /// The ensemble's notice, if the other members cannot connect to a port of this node.
    package let closedPorts: String?
    /// A line about the history that the node is fetching, or waiting for.
    package let fetch: String?
    /// Why the node has got only a part of the history.
    package let shortfall: String?

    /// - Throws: If the node is not synchronized with a quorum within `timeout`.
    package init(at connection: ConnectionSettings, timeout: Duration = .seconds(1))
        async throws(AviaryError)
    {
        let client = try connection.client(timeout: timeout)
        let node = try await client.send(Request(.GET, "/v1/node")).json()
        isJoining = node["setUp"]?["joining"] == .bool(true)
        fetch = Self.fetchText(node["history"])
        shortfall = Self.shortfallText(node["history"])
        members = try await MemberList(readFrom: client).text
        let cluster = try await client.cluster()
        let own = cluster[all: "members"].first { $0["id"] == node["id"] }?["addresses"]
        let addresses = [own?["quorum"]?.string, own?["election"]?.string].compactMap(\.self)
        let notice = cluster[all: "notices"].first { notice in
            notice["member"] == node["id"]
                && addresses.contains { notice[cell: "problem"].contains($0) }
        }
        closedPorts = notice.map { $0[cell: "problem"] + " " + $0[cell: "action"] }
    }

    static func fetchText(_ history: JSONValue?) -> String? {
        if let fetch = history?["fetch"], let bytes = fetch["bytes"]?.integer {
            return
                "Fetching the history from member \(fetch[cell: "from"]): \(sizeText(bytes)) so far."
        }
        return history?["waitsFor"]?.integer.map {
            "Waiting for the history of member \($0). Keep that member running."
        }
    }

    static func shortfallText(_ history: JSONValue?) -> String? {
        guard let history, let shortfall = history["shortfall"]?.string else { return nil }
        let reason =
            shortfall == "no-room"
            ? "it has no room for more" : "the replaced member did not send it"
        return
            "this node has only the history after zxid \(history[cell: "oldest"]), because \(reason)"
    }
}

import ArgumentParser
package import AviaryKit
package import Basics
import JSON
package import Jute

/// The members of an ensemble, as a node has told them, and the requests that change them.
package struct MemberList: Sendable {
    private let client: EnsembleClient
    let json: JSONValue

    private static let resource = "/v1/cluster/members"

    /// Asks the ensemble at `endpoints`. This also works without a quorum.
    package init(
        at endpoints: String, _ connection: ConnectionOptions
    ) async throws(AviaryError) {
        var connection = connection
        connection.endpoints = endpoints
        try await self.init(readFrom: connection.client(), isLocal: true)
    }

    init(readFrom client: EnsembleClient, isLocal: Bool = false) async throws(AviaryError) {
        let query: KeyValuePairs<String, String?> = [
            "consistency": Request.consistency(isLocal: isLocal)
        ]
        self.init(client, try await client.send(Request(.GET, Self.resource, nil, query)).json())
    }

    private init(_ client: EnsembleClient, _ json: JSONValue) {
        self.client = client
        self.json = json
    }

    /// The lines `server.N` and `version`.
    package var text: [UInt8] { Array((json["text"]?.string ?? "").utf8) }

    /// The id and name of the ensemble, and the numbers of its members and of removed members that still run.
    package func clusterInfo() async throws(AviaryError) -> (
        id: String?, name: String?, numbersInUse: [PeerID]
    ) {
        let cluster = try await client.cluster()
        let members = json[all: "members"] + cluster[all: "members"]
        return (
            cluster["id"]?.string, cluster["name"]?.string, members.compactMap { $0["id"]?.integer }
        )
    }

    subscript(id: PeerID) -> JSONValue? { json[all: "members"].first { $0["id"]?.integer == id } }

    static func resourcePath(_ id: PeerID) -> String { "\(resource)/\(id)" }

    /// Adds an observer. Does nothing if this member exists with this address.
    package func add(
        _ id: PeerID, at address: MemberAddress
    ) async throws(AviaryError) -> MemberList {
        let request = Request(.POST, Self.resource).with { json in
            json.member("id", id)
            json.member("host", address.host)
            json.member("quorumPort", address.quorumPort)
            json.member("electionPort", address.electionPort)
        }
        func isListed(in members: MemberList) -> Bool {
            guard let member = members[id] else { return false }
            return member["host"]?.string == address.host
                && member["quorumPort"] == .integer(Int64(address.quorumPort))
                && member["electionPort"] == .integer(Int64(address.electionPort))
        }
        if isListed(in: self) { return self }
        return try await send(request, isDone: isListed)
    }

    /// - Parameters:
    ///   - id: The member.
    ///   - role: `participant` or `observer`.
    /// - Returns: The members after the change.
    /// - Throws: The node's problem.
    package func setRole(
        of id: PeerID, to role: String
    ) async throws(AviaryError) -> MemberList {
        let request = Request(.PATCH, Self.resourcePath(id)).with { $0.member("role", role) }
        return MemberList(client, try await client.send(request.repeatable()).json())
    }

    /// How long a removal waits while no member fetches anything.
    private static let fetchTimeout: Duration = .seconds(30)

    /// Sends a request that removes a member. Unless it is forced, it waits until another member has that
    /// member's history. `isDone` says whether the other parts of the change were made.
    func remove(
        _ id: PeerID, by request: Request, isForced: Bool,
        isDone: (MemberList) -> Bool = { _ in true }
    ) async throws(AviaryError) -> MemberList {
        let request = request.with(parameter: "force", isForced ? "true" : nil)
        var progress: (histories: [JSONValue?], at: ContinuousClock.Instant)?
        while true {
            do {
                return try await send(request) { self[id] != nil && $0[id] == nil && isDone($0) }
            } catch  where error.knownCode == .onlyCopy {
                let cluster = try await client.cluster()
                let histories = cluster[all: "members"].map { $0["history"] }
                if progress == nil {
                    printNotice("waiting until another member has the history of member \(id)")
                }
                if progress?.histories != histories { progress = (histories, .now) }
                guard let progress, .now - progress.at < Self.fetchTimeout,
                    await pause(.milliseconds(250))
                else {
                    throw AviaryError(
                        .conflict, code: error.code,
                        "nothing was changed: member \(id) has the only copy of some history, and no other member fetches it. See `aviary status`, or add --force to give it up"
                    )
                }
            }
        }
    }

    /// Adds or removes a member, and repeats this if the outcome is unknown. The second copy is
    /// refused. So after a refusal, `isDone` looks whether the members are as wanted.
    func send(
        _ request: Request, isDone: (MemberList) -> Bool
    ) async throws(AviaryError) -> MemberList {
        do {
            return MemberList(client, try await client.send(request.repeatable()).json())
        } catch  where error.knownCode == .memberExists || error.knownCode == .noMember {
            let members = try await MemberList(readFrom: client)
            guard isDone(members) else { throw error }
            return members
        }
    }
}

extension MemberAddress: ExpressibleByArgument {}

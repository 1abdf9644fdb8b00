import AviaryKit
import JSON

/// What `aviary recovery` learns from one node's answer to `/v1/cluster`.
struct KnownMembers {
    private let members: [JSONValue]
    private let hasLeader: Bool

    init(_ cluster: JSONValue) {
        members = cluster[all: "members"]
        hasLeader = cluster["healthy"] == .bool(true)
    }

    /// Whether the members that are not held cannot elect a leader. Approving does not help then,
    /// because a node without data does not vote.
    var areTooManyHeld: Bool {
        let held = members.count(where: Self.isHeld)
        return !hasLeader && held > 1 && 2 * held >= members.count
    }

    /// For each held member that is not among `asked`: a sentence with the command to run there.
    func referrals(to command: String, except asked: Set<String>) -> [String] {
        members.filter { Self.isHeld($0) && !asked.contains($0[cell: "id"]) }.map { member in
            let place = Self.host(of: member).map { " (\($0))" } ?? ""
            return """
                Node \(member[cell: "id"])\(place) is held. On its machine or in its pod, run `\(command)`, \
                with sudo for the package, or with --dir for a node in a folder of its own.
                """
        }
    }

    /// The URLs of the members that are not held. A held node may not know their HTTP ports, so
    /// `usualPort` is tried for those.
    func otherURLs(usualPort: Int) -> [String] {
        members.filter { !Self.isHeld($0) }.compactMap { member in
            member["addresses"]?["url"]?.string
                ?? Self.host(of: member).map { "https://\($0):\(usualPort)" }
        }
    }

    private static func isHeld(_ member: JSONValue) -> Bool {
        member[all: "alarms"].contains { $0.string == "held" }
    }

    private static func host(of member: JSONValue) -> String? {
        guard let address = member["addresses"]?["quorum"]?.string,
            let colon = address.lastIndex(of: ":")
        else { return nil }
        return String(address[..<colon])
    }
}

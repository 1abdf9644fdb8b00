import Jute
import Zab

/// The servers that a leader serves: the members, and for a while those that were removed. Their
/// clients need time to move, and a removed leader must still answer the request for its removal.
///
/// - Source: docs/internals/security.md, "Between members".
struct KnownServers {
    /// How long a removed member is served if the members use TLS. Without TLS, it could claim to be any
    /// member anyway, so it is served for as long as the leader knows it.
    static let grace: Milliseconds = 60_000

    private let hasTLS: Bool
    private var members: [Server] = []
    private var removed: [PeerID: (host: String, servedUntil: Milliseconds)] = [:]

    /// `configured` are the lines `server.N`, which may be out of date.
    init(configured: [Server], hasTLS: Bool) {
        self.hasTLS = hasTLS
        if !hasTLS { for server in configured { removed[server.id] = (server.host, .max) } }
    }

    /// - Parameters:
    ///   - present: The committed and the pending members. One may be there with two addresses.
    ///   - now: The time.
    /// - Returns: Whether a member has left, and its time is limited.
    mutating func update(_ present: [Server], now: Milliseconds) -> Bool {
        let left = exchange(&members, with: present).filter { old in
            !present.contains { $0.id == old.id }
        }
        for server in left { removed[server.id] = (server.host, hasTLS ? now + Self.grace : .max) }
        return hasTLS && !left.isEmpty
    }

    /// The hosts that this server may have a certificate for; none if it is not served.
    func hosts(of id: PeerID, now: Milliseconds) -> [String] {
        let hosts = members.filter { $0.id == id }.map(\.host)
        guard hosts.isEmpty, let former = removed[id], now < former.servedUntil else {
            return hosts
        }
        return [former.host]
    }
}

import AviaryKit

/// Which hosts are members, and what they tell a client about that.
struct ModelMembers {
    /// Only a node behind NAT names this host. A client must never call it.
    static let decoy: String = "decoy"
    private static let name: String = "home"

    private(set) var hosts: [String] = ["a", "b", "c"]
    /// The former members at whose addresses a single node of another ensemble runs.
    private(set) var strangers: Set<String> = []
    private var gone: Set<String> = []

    func isGone(_ host: String) -> Bool { gone.contains(host) }

    /// Replaces the oldest member, and switches it off.
    mutating func replace(leavingStranger: Bool) {
        let old = hosts.removeFirst()
        gone.insert(old)
        if leavingStranger { strangers.insert(old) }
        hosts.append("m\(gone.count)")
    }

    /// Nil if the stranger serves the request.
    func refusal(of request: Request, byStranger host: String) -> Answer? {
        guard request.headers["Aviary-Ensemble"] ?? host != host else { return nil }
        return Answer(status: 421, headers: [("Aviary-Node", "1"), ("Aviary-Ensemble", host)])
    }

    func headers(for request: Request, at host: String, isBehindNAT: Bool) -> [(String, String)] {
        let tag = "t\(gone.count)"
        let listed = isBehindNAT ? [Self.decoy] + hosts : [host] + hosts.filter { $0 != host }
        var headers: [(String, String)] = []
        if hosts.contains(host), request.headers["Aviary-Members"] ?? tag != tag {
            let urls = listed.map { "https://\($0):443" }
            headers.append(("Aviary-Members", ([tag] + urls).joined(separator: " ")))
        }
        if request.headers["Aviary-Ensemble"] == "several" {
            headers.append(("Aviary-Ensemble", Self.name))
        }
        return headers
    }
}

/// Which nodes a client may ask: the configured ones, and the members that these have named.
///
/// Python and JavaScript have the same rule, and `client_contract/known_nodes.json` has its cases.
///
/// - Source: docs/reference/http.md, "Following the members".
package struct KnownNodes: Sendable {
    enum Rank: Comparable { case configured, learned, departed }

    /// The requests that another node would answer differently.
    private static let routesOfOneNode: [String] = ["/metrics", "/commands", "/v1/recovery"]

    let configured: [Endpoint]
    /// Whether the transport checks the certificates of the nodes.
    private let isVerified: Bool
    /// Whether the list is saved for later clients, so that the configured nodes may go.
    private let isSaved: Bool
    /// The header that was last believed.
    package private(set) var list: String?
    private(set) var tag: String = "0"
    private var learned: [Endpoint] = []
    /// The configured nodes that the list lacks.
    private var departed: [Endpoint] = []
    private(set) var ensemble: String?
    /// The nodes that have refused `ensemble`, each with the name of its own.
    private var strangers: [Endpoint: String] = [:]
    private var reportedStrangers: Set<Endpoint> = []

    /// `list` is one that an earlier client has believed.
    package init(_ nodes: [Endpoint], isVerified: Bool, isSaved: Bool = false, list: String? = nil)
    {
        configured = nodes.reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
        self.isVerified = isVerified
        self.isSaved = isSaved
        if let list { _ = believe(list) }
    }

    package var all: [Endpoint] { ranked(configured + learned) }

    /// Those that have not left.
    package var present: [Endpoint] { all.filter { rank(of: $0) != .departed } }

    var hasMetStranger: Bool { !reportedStrangers.isEmpty }

    func rank(of node: Endpoint) -> Rank {
        learned.contains(node) ? .learned : departed.contains(node) ? .departed : .configured
    }

    func isWorse(_ node: Endpoint, than other: Endpoint) -> Bool {
        rank(of: node) > rank(of: other)
    }

    /// Sorts by rank, and keeps the order within each rank.
    func ranked(_ order: some Collection<Endpoint>) -> [Endpoint] {
        if learned.isEmpty, departed.isEmpty { return Array(order) }
        return order.sorted { rank(of: $0) < rank(of: $1) }
    }

    /// Fits an order to a new list. Its first node stays first, unless it has left.
    func arranged(_ order: [Endpoint]) -> [Endpoint] {
        let all = all
        let known = order.filter(all.contains) + all.filter { !order.contains($0) }
        let kept = known.prefix(1).filter { rank(of: $0) != .departed }
        return kept + ranked(known.dropFirst(kept.count))
    }

    func mayAsk(_ node: Endpoint, for target: String) -> Bool {
        !learned.contains(node) || !Self.routesOfOneNode.contains(where: target.hasPrefix)
    }

    func addHeaders(for node: Endpoint, to headers: inout [String: String]) {
        if isVerified, node.hasTLS { headers["Aviary-Members"] = tag }
        if configured.count + learned.count > 1 {
            headers["Aviary-Ensemble"] = ensemble ?? "several"
        }
    }

    /// - Returns: Warnings.
    mutating func note(_ answer: Answer, from node: Endpoint) -> [String] {
        let name = answer.header("Aviary-Ensemble")
        if answer.isFromStranger, let name {
            strangers[node] = name
            followMajority(of: present)
            return []
        }
        if !strangers.isEmpty { strangers[node] = nil }
        if let name, ensemble == nil || ensemble == "none" { ensemble = name }
        var warnings: [String] = []
        if ensemble != nil, !strangers.isEmpty {
            for other in all
            where strangers[other] != nil && reportedStrangers.insert(other).inserted {
                warnings.append("\(other) belongs to another ensemble, so it is not used")
            }
        }
        guard isVerified, node.hasTLS, let list = answer.header("Aviary-Members"),
            Self.entries(of: list).first?.node?.isSame(as: node) == true
        else { return warnings }
        return warnings
            + believe(list).map {
                "\($0) has left the list of members. Replace it among your addresses"
            }
    }

    /// Each node was asked, and none has served the request.
    ///
    /// - Parameter hasMetMember: Whether a node has answered that is no stranger.
    mutating func noteFailedRound(hasMetMember: Bool) {
        let names = all.compactMap { strangers[$0] }
        // Members without a leader give way to a restored node too.
        if let name = names.first(where: { $0.hasSuffix(";successor") }) { return follow(name) }
        guard !hasMetMember else { return }
        if ensemble == nil, let name = names.first {
            follow(name)
        } else {
            followMajority(of: configured)
        }
    }

    private mutating func followMajority(of nodes: [Endpoint]) {
        let names = nodes.compactMap { strangers[$0] }
        if let name = names.first(where: { name in 2 * names.count { $0 == name } > nodes.count }) {
            follow(name)
        }
    }

    private mutating func follow(_ name: String) {
        ensemble = String(name.prefix { $0 != ";" })
        strangers = strangers.filter { $0.value != name }
    }

    /// - Returns: The configured nodes that have left since the last list.
    private mutating func believe(_ new: String) -> [Endpoint] {
        let entries = Self.entries(of: new)
        let members = entries.filter { ["", "observer"].contains($0.mark) }.compactMap(\.node)
        let gone = configured.filter { !members.contains(where: $0.isSame) }
        defer { (list, tag, departed) = (new, String(new.prefix { $0 != " " }), gone) }
        learned = entries.filter(\.mark.isEmpty).compactMap(\.node)
            .filter { [configured] in !configured.contains(where: $0.isSame) }
        return list == nil || isSaved ? [] : gone.filter { !departed.contains($0) }
    }

    /// The node of an entry is nil unless it is a URL with `https`.
    private static func entries(of list: String) -> [(node: Endpoint?, mark: Substring)] {
        list.split(separator: " ").dropFirst().map { entry in
            let url = entry.prefix { $0 != ";" }
            return (url.hasPrefix("https://") ? Endpoint(url) : nil, entry.dropFirst(url.count + 1))
        }
    }
}

extension Endpoint {
    fileprivate func isSame(as other: Endpoint) -> Bool {
        hasTLS == other.hasTLS && port == other.port && host.lowercased() == other.host.lowercased()
    }
}

import Basics
package import Jute

/// The members of an ensemble, and the rules for their quorum. ZooKeeper calls this a
/// configuration.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Configuration text".
package struct Membership: Equatable, Sendable {
    /// The members in the order of their ids. Empty for a node that stands alone.
    package private(set) var servers: [Server] = []
    /// The voters of each group of a hierarchical quorum. Empty if a quorum is a majority.
    package private(set) var groups: [Int64: [PeerID]] = [:]
    /// The weight of each voter in its group. Empty if there are no groups.
    package private(set) var weights: [PeerID: Int64] = [:]
    /// The zxid of the transaction that has set these members. If no transaction has set them, the
    /// counter is 0.
    package var version = Zxid.zero

    package static let weights: ClosedRange<Int> = 0...1_000_000

    /// The membership of a node that stands alone.
    package init() {}

    /// - Throws: If there is no voter, if an address is used twice, or if the groups do not fit the
    ///   voters.
    @export(interface)
    package init(
        servers: some Sequence<Server>, groups: [Int64: [PeerID]] = [:],
        weights: [PeerID: Int64] = [:], version: Zxid = .zero
    ) throws(MembershipError) {
        self.servers = servers.sorted { $0.id < $1.id }
        self.groups = groups.mapValues { $0.sorted() }
        self.weights = weights
        self.version = version
        try checkServers()
        try checkGroups()
    }

    package subscript(id: PeerID) -> Server? { servers.first { $0.id == id } }

    package var voters: [PeerID] { servers.filter { $0.role == .participant }.map(\.id) }

    package var quorum: QuorumVerifier {
        groups.isEmpty
            ? .majority(voters: Set(voters))
            : .hierarchical(groups: groups.mapValues { Set($0) }, weights: weights)
    }

    /// This membership with other servers. A joining server replaces the one with its id.
    @export(interface)
    package func changed(
        joining: [Server] = [], leaving: [PeerID] = []
    ) throws(MembershipError) -> Membership {
        var changed = Dictionary(uniqueKeysWithValues: servers.map { ($0.id, $0) })
        for id in leaving { changed[id] = nil }
        for server in joining { changed[server.id] = server }
        return try Membership(servers: changed.values, groups: groups, weights: weights)
    }

    private func checkServers() throws(MembershipError) {
        guard !voters.isEmpty else {
            throw .init(
                "server.\(servers.first?.id ?? 1)", "at least one server must be a participant")
        }
        var taken: [HostPort: PeerID] = [:]
        for server in servers {
            for address in [server.quorumAddress, server.electionAddress] {
                guard let other = taken.updateValue(server.id, forKey: address) else { continue }
                throw .init("server.\(server.id)", "\(address) is already used by server.\(other)")
            }
        }
    }

    /// Checks that every voter is in exactly one group, and sets the weights that are not given.
    private mutating func checkGroups() throws(MembershipError) {
        guard !groups.isEmpty else {
            guard let id = weights.keys.min() else { return }
            throw .init("weight.\(id)", "has no effect without group lines")
        }
        let voters = voters
        var groupOf: [PeerID: Int64] = [:]
        for (group, ids) in groups.sorted(by: { $0.key < $1.key }) {
            for id in ids {
                guard voters.contains(id) else {
                    throw .init("group.\(group)", "server.\(id) is not a participant")
                }
                if let other = groupOf.updateValue(group, forKey: id) {
                    throw .init("group.\(group)", "server.\(id) is in group.\(other) already")
                }
            }
        }
        for id in voters where groupOf[id] == nil {
            throw .init("server.\(id)", "must be in exactly one group")
        }
        for id in weights.keys.sorted() where groupOf[id] == nil {
            throw .init("weight.\(id)", "server.\(id) is not a participant")
        }
        for id in voters where weights[id] == nil { weights[id] = 1 }
        guard weights.values.contains(where: { $0 > 0 }) else {
            throw .init(
                "weight.\(voters[0])", "at least one participant must have a weight above 0")
        }
    }
}

extension Membership {
    /// The text in NEWLEADER, in notifications and in `/zookeeper/config`. For a node that stands
    /// alone it is empty, as in ZooKeeper.
    package var text: [UInt8] {
        servers.isEmpty ? [] : lines + "\nversion=\(version.fileSuffix)".utf8
    }

    /// `text` without the version.
    package var lines: [UInt8] {
        var lines = servers.map { "server.\($0.id)=\($0)" }
        lines += groups.sorted { $0.key < $1.key }.map { group, ids in
            "group.\(group)=" + ids.map(String.init).joined(separator: ":")
        }
        lines += weights.sorted { $0.key < $1.key }.map { "weight.\($0)=\($1)" }
        return Array(lines.joined(separator: "\n").utf8)
    }

    /// Reads a text like `text`. Commas may separate the lines, and the version may be missing.
    @export(interface)
    package init(parsing text: [UInt8]) throws(MembershipError) {
        var lines = MembershipLines()
        try lines.read(text)
        self = try lines.membership()
    }
}

/// Collects the lines `server.N`, `group.G`, `weight.N` and `version` of a membership.
package struct MembershipLines: Sendable {
    package private(set) var servers: [PeerID: Server] = [:]
    private var groups: [Int64: [PeerID]] = [:]
    private var weights: [PeerID: Int64] = [:]
    package var version = Zxid.zero

    /// The keys without their numbers.
    package static let families = ["server", "group", "weight"]

    package init() {}

    package var isEmpty: Bool { servers.isEmpty && groups.isEmpty && weights.isEmpty }

    @export(interface)
    package func membership() throws(MembershipError) -> Membership {
        try Membership(servers: servers.values, groups: groups, weights: weights, version: version)
    }

    /// Reads lines that are separated by newlines or commas.
    @export(interface)
    package mutating func read(_ text: [UInt8]) throws(MembershipError) {
        // Splitting text with many combining characters would take minutes.
        guard text.allSatisfy({ $0 < 0x80 }) else {
            throw .init("server", "lines about members must be ASCII")
        }
        for line in text.split(whereSeparator: { $0 == 0x0A || $0 == UInt8(ascii: ",") }) {
            let parts = String(decoding: line.filter { $0 > 0x20 }, as: UTF8.self)
                .split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let key = String(parts[0])
            if parts.count == 1, key.isEmpty { continue }
            if parts.count == 2, key == "version", let number = Int64(parts[1], radix: 16),
                number >= 0
            {
                version = Zxid(rawValue: number)
                continue
            }
            guard parts.count == 2, try read(key, String(parts[1])) else {
                throw .init(key, "is not a valid line about members")
            }
        }
    }

    /// Reads one line `server.N`, `group.G` or `weight.N`.
    ///
    /// - Returns: False for another key.
    @export(interface)
    package mutating func read(_ key: String, _ value: String) throws(MembershipError) -> Bool {
        let parts = key.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 2, Self.families.contains(String(parts[0])) else { return false }
        guard let number = Int(decimal: parts[1]).map(Int64.init),
            Server.ids.contains(number) || parts[0] == "group"
        else {
            var error = MembershipError(key, "the number in the key must be from 0 to 254")
            error.isValidInZooKeeper = Int(decimal: parts[1]) != nil
            throw error
        }
        switch parts[0] {
        case "server":
            servers[number] = try Server(id: number, parsing: value)
        case "group":
            let texts = value.split(separator: ":", omittingEmptySubsequences: false)
            groups[number] = texts.compactMap { Int(decimal: $0).map(PeerID.init) }
            guard groups[number]?.count == texts.count else {
                throw .init(key, "must be server numbers separated by colons")
            }
        default:
            guard let weight = Int(decimal: value), Membership.weights.contains(weight) else {
                throw .init(key, "must be a whole number from 0 to 1000000")
            }
            weights[number] = Int64(weight)
        }
        return true
    }
}

/// What is wrong with a membership.
package struct MembershipError: Error, Equatable, CustomStringConvertible {
    /// The key of the line that is wrong, such as `server.3`.
    package let key: String
    package let problem: String
    /// Whether only Aviary has the limit that the line exceeds.
    package var isValidInZooKeeper = false

    init(_ key: String, _ problem: String) {
        self.key = key
        self.problem = problem
    }

    package var description: String { "\(key): \(problem)" }
}

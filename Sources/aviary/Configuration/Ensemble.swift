import Jute

extension Configuration {
    /// One `server.N` line.
    struct Member: Equatable, Sendable {
        enum Role: String, Equatable, Sendable {
            case participant
            case observer
        }

        var id: PeerID
        var host: String
        /// The port for learners. It is open only while this member leads.
        var quorumPort: Int
        /// The port for election messages. It is always open.
        var electionPort: Int
        var role = Role.participant
        /// The address for ZooKeeper's clients, if the server line has one.
        var clientAddress: HostPort?

        var quorumAddress: HostPort { HostPort(host: host, port: quorumPort) }
        var electionAddress: HostPort { HostPort(host: host, port: electionPort) }
    }

    /// The servers that keep the same tree, and the rules for their quorum.
    struct Ensemble: Equatable, Sendable {
        /// The members in the order of their ids. Empty for a single node.
        var members: [Member] = []
        /// Groups of a hierarchical quorum (`group.G`, `weight.N`); nil if a quorum is a majority
        /// of the voters.
        var hierarchy: Hierarchy?
        /// Whether to listen on every address of the machine, not only on the address in the server
        /// line (`quorumListenOnAllIPs`).
        var listensOnAllAddresses = false
        /// How many times to try to bind the election port (`electionPortBindRetry`). There is one
        /// attempt each second. Nil means that there is no limit.
        var bindAttempts: Int? = 3

        subscript(id: PeerID) -> Member? { members.first { $0.id == id } }

        var voters: [Member] { members.filter { $0.role == .participant } }

        /// The groups and weights of a hierarchical quorum.
        ///
        /// Every voter is in exactly one group. A quorum needs more than half of the groups, and in
        /// each of these groups more than half of the group's weight. Groups with the weight 0 do
        /// not count.
        struct Hierarchy: Equatable, Sendable {
            /// The voters of each group.
            var groups: [Int64: Set<PeerID>]
            /// The weight of each voter: 0 or more.
            var weights: [PeerID: Int]
        }
    }
}

extension Configuration.Ensemble {
    /// The configuration as ZooKeeper writes it in NEWLEADER, in notifications and in
    /// `/zookeeper/config`. It has one line for each member, in the order of their ids. The last
    /// line is the version, without a newline. The version is always 0, because Aviary has no
    /// reconfigurations. For a single node the text is empty, as in ZooKeeper.
    ///
    /// - Source: docs/internals/quorum-protocol.md, "Configuration text".
    var text: String {
        guard !members.isEmpty else { return "" }
        var lines = members.map { "server.\($0.id)=\($0)" }
        if let hierarchy {
            lines += hierarchy.groups.sorted { $0.key < $1.key }.map { group, ids in
                "group.\(group)=" + ids.sorted().map(String.init).joined(separator: ":")
            }
            lines += hierarchy.weights.sorted { $0.key < $1.key }.map { "weight.\($0)=\($1)" }
        }
        return (lines + ["version=0"]).joined(separator: "\n")
    }
}

extension Configuration.Member: CustomStringConvertible {
    /// The text after `server.N=`, always with the role, and with the client address if there is
    /// one.
    var description: String {
        let address = "\(quorumAddress):\(electionPort):\(role.rawValue)"
        return clientAddress.map { "\(address);\($0)" } ?? address
    }
}

extension Configuration.Member {
    static let form = "host:quorumPort:electionPort[:participant|observer][;[host:]clientPort]"

    /// Reads the text after `server.N=`.
    init(id: PeerID, parsing text: String) throws(BadValue) {
        guard !text.contains("|") else {
            throw BadValue("several addresses of one server (`|`) are not supported yet")
        }
        let halves = text.split(separator: ";", omittingEmptySubsequences: false)
        guard halves.count <= 2, let address = HostPort.split(halves[0]) else {
            throw BadValue("must be \(Self.form)")
        }
        guard 2...3 ~= address.rest.count, let quorumPort = HostPort.port(address.rest[0]),
            let electionPort = HostPort.port(address.rest[1])
        else { throw BadValue("must be \(Self.form), with ports from 1 to 65535") }
        guard quorumPort != electionPort else {
            throw BadValue("the quorum port and the election port must differ")
        }
        var role = Role.participant
        if address.rest.count == 3 {
            guard let named = Role(rawValue: address.rest[2].lowercased()) else {
                throw BadValue("the role must be participant or observer, not \(address.rest[2])")
            }
            role = named
        }
        self.init(
            id: id, host: address.host, quorumPort: quorumPort, electionPort: electionPort,
            role: role, clientAddress: halves.count == 2 ? try Self.client(halves[1]) : nil)
    }

    /// Reads the text after the semicolon. If the text is only a port, the address is `0.0.0.0`:
    /// every address of the machine, as in ZooKeeper.
    private static func client(_ text: Substring) throws(BadValue) -> HostPort {
        if let port = HostPort.port(text) { return HostPort(host: "0.0.0.0", port: port) }
        guard let address = HostPort.split(text), address.rest.count == 1,
            let port = HostPort.port(address.rest[0])
        else { throw BadValue("must have [host:]clientPort after the semicolon") }
        return HostPort(host: address.host, port: port)
    }
}

package import Basics
package import Jute

/// One member of an ensemble: a line `server.N`.
package struct Server: Equatable, Sendable {
    package enum Role: String, Sendable {
        case participant
        case observer
    }

    package var id: PeerID
    package var host: String
    /// The port for learners. It is open only while this member leads.
    package var quorumPort: Int
    /// The port for election messages. It is always open.
    package var electionPort: Int
    package var role: Role
    /// The address for ZooKeeper's clients, if the line has one.
    package var clientAddress: HostPort?

    /// An id is the first byte of the ids of the member's sessions.
    package static let ids: ClosedRange<PeerID> = 0...254
    package static let form =
        "host:quorumPort:electionPort[:participant|observer][;[host:]clientPort]"

    package init(
        id: PeerID, host: String, quorumPort: Int, electionPort: Int, role: Role = .participant,
        clientAddress: HostPort? = nil
    ) {
        self.id = id
        self.host = host
        self.quorumPort = quorumPort
        self.electionPort = electionPort
        self.role = role
        self.clientAddress = clientAddress
    }

    package var quorumAddress: HostPort { HostPort(host: host, port: quorumPort) }
    package var electionAddress: HostPort { HostPort(host: host, port: electionPort) }

    /// `host:quorumPort:electionPort`.
    package var addresses: String { "\(quorumAddress):\(electionPort)" }

    /// Whether the other members reach both servers in the same way.
    package func hasAddresses(of other: Server) -> Bool {
        (quorumPort, electionPort) == (other.quorumPort, other.electionPort)
            && HostPort.canonical(host) == HostPort.canonical(other.host)
    }
}

extension Server: CustomStringConvertible {
    /// The text after `server.N=`, always with the role, and with the client address if there is
    /// one.
    package var description: String {
        let address = "\(addresses):\(role.rawValue)"
        return clientAddress.map { "\(address);\($0)" } ?? address
    }

    /// Reads the text after `server.N=`.
    package init(id: PeerID, parsing text: some StringProtocol) throws(MembershipError) {
        func error(_ problem: String) -> MembershipError { .init("server.\(id)", problem) }
        guard !text.contains("|") else {
            throw error("several addresses of one server (`|`) are not supported yet")
        }
        let halves = String(text).split(separator: ";", omittingEmptySubsequences: false)
        guard halves.count <= 2, let address = HostPort.split(halves[0]) else {
            throw error("must be \(Self.form)")
        }
        guard 2...3 ~= address.rest.count, let quorumPort = HostPort.port(address.rest[0]),
            let electionPort = HostPort.port(address.rest[1])
        else { throw error("must be \(Self.form), with ports from 1 to 65535") }
        guard quorumPort != electionPort else {
            throw error("the quorum port and the election port must differ")
        }
        self.init(id: id, host: address.host, quorumPort: quorumPort, electionPort: electionPort)
        if address.rest.count == 3 {
            guard let named = Role(rawValue: address.rest[2].lowercased()) else {
                throw error("the role must be participant or observer, not \(address.rest[2])")
            }
            role = named
        }
        guard halves.count == 2, !halves[1].isEmpty else { return }
        clientAddress = Self.clientAddress(halves[1])
        if clientAddress == nil { throw error("must have [host:]clientPort after the semicolon") }
    }

    /// Reads the text after the semicolon. If the text is only a port, the address is `0.0.0.0`:
    /// every address of the machine, as in ZooKeeper.
    package static func clientAddress(_ text: Substring) -> HostPort? {
        if let port = HostPort.port(text) { return HostPort(host: "0.0.0.0", port: port) }
        guard let address = HostPort.split(text), address.rest.count == 1 else { return nil }
        return HostPort.port(address.rest[0]).map { HostPort(host: address.host, port: $0) }
    }
}

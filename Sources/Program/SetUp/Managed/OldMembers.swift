import Access
import Jute
package import PeerTransport
import TLS
package import Zab

/// The members of an ensemble that a restore replaces, and how they are told from other servers.
package struct OldMembers: Sendable {
    package let servers: [Server]
    /// The fingerprints of their keys; none unless they were managed.
    private let keys: [String]
    private let authorities: [Certificate]

    package init(of record: SetUpRecord) throws {
        servers = try record.oldMembers.flatMap { try Membership(parsing: Array($0.utf8)).servers }
        keys = record.oldKeys ?? []
        authorities = (record.oldAuthorities ?? []).compactMap { Certificate(pem: Array($0.utf8)) }
    }

    /// A silent server may be a frozen member. And nothing is known of the certificates of members that
    /// were set up by hand.
    package func mayInclude(_ occupant: PortOccupant) -> Bool {
        switch occupant {
        case .nobody: false
        case .unknown: true
        case .server(let shown):
            keys.isEmpty || keys.contains(shown.key)
                || authorities.contains(where: shown.namesAsIssuer)
        }
    }

    /// The first one that may still run.
    func firstRunning() async throws -> Server? {
        let anonymous = try TLSContext(.init())
        // This check has no time limit for the DNS, so a slow name server hides no member.
        for server in servers where PortCheck.acceptsConnections(at: server.electionAddress) {
            let found = await PortOccupant.find(
                at: PeerAddress(server.electionAddress), with: anonymous)
            if found == .nobody || mayInclude(found) { return server }
        }
        return nil
    }
}

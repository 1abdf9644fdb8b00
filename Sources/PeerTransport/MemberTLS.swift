package import TLS

/// How a member uses TLS with the other members. Both sides of a connection need a certificate.
///
/// - Source: docs/security.md, "Between members".
package struct MemberTLS: Sendable {
    package var context: TLSContext
    /// The hosts of all members; nil if the names in certificates are not checked.
    package var hosts: AcceptedHosts?
    /// Whether this member uses TLS when it connects (`sslQuorum`).
    package var dialsWithTLS = true
    /// Whether this member also accepts connections without TLS (`portUnification`).
    package var acceptsPlain = false

    package init(context: TLSContext, hosts: [String]?) {
        self.context = context
        self.hosts = hosts.map { AcceptedHosts($0) }
    }

    package var hostNames: [String] { hosts?.names ?? [] }

    /// Replaces the hosts of the members, in all copies of this value.
    package func accept(hosts names: [String]) { hosts?.names = Set(names).sorted() }

    /// For connections that may come from any member.
    package var anyMember: TLSProfile { TLSProfile(context, .server(hosts: hosts)) }

    /// For a connection to the election or quorum port at an address; nil for one without TLS.
    func profile(dialing address: PeerAddress) -> TLSProfile? {
        guard dialsWithTLS else { return nil }
        return TLSProfile(context, .server(hosts: hosts == nil ? nil : [address.host]))
    }
}

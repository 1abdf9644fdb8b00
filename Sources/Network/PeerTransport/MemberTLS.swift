package import TLS

/// How a member uses TLS with the other members. Both sides of a connection need a certificate.
///
/// - Source: docs/internals/security.md, "Between members".
package struct MemberTLS: Sendable {
    package var context: TLSContext
    /// The hosts of all members; nil if the names in certificates are not checked.
    package var hosts: [String]?
    /// Whether members may have other hosts than `hosts`, because the members can change. A member
    /// that has missed a change must accept the new members, to learn of them.
    package var acceptsNewHosts = false
    /// Whether this member uses TLS when it connects (`sslQuorum`).
    package var dialsWithTLS = true
    /// Whether this member also accepts connections without TLS (`portUnification`).
    package var acceptsPlain = false

    package init(context: TLSContext, hosts: [String]?) {
        self.context = context
        self.hosts = hosts
    }

    /// For connections that may come from any member.
    package var anyMember: TLSProfile {
        TLSProfile(context, .server(hosts: acceptsNewHosts ? nil : hosts))
    }

    /// For a connection to the election or quorum port at an address; nil for one without TLS.
    func profile(dialing address: PeerAddress) -> TLSProfile? {
        guard dialsWithTLS else { return nil }
        return TLSProfile(context, .server(hosts: hosts == nil ? nil : [address.host]))
    }
}

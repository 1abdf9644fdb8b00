package import Access
package import NodeCore
package import TLS
import Zab

/// What a member of a managed ensemble (`cluster.managed`) knows from its own files.
package struct ManagedMemberInfo: Sendable {
    /// A renewal can replace its certificate.
    package let authority: @Sendable () -> CertificateAuthority.Pair
    /// The fingerprint of this member's key.
    package let key: String
    package let url: String
    /// The settings that new members get from this one.
    package let settings: [String: String]
    package let peers: PeerRules
    /// Nil without `cluster.declared`.
    package let declared: BootstrapInfo?

    package init(
        authority: @escaping @Sendable () -> CertificateAuthority.Pair, key: String, url: String,
        settings: [String: String],
        peers: PeerRules, declared: BootstrapInfo?
    ) {
        self.declared = declared
        self.authority = authority
        self.key = key
        self.url = url
        self.settings = settings
        self.peers = peers
    }

    /// Nil without `cluster.declared`.
    package func bootstrapStatus(with status: NodeStatus) -> BootstrapStatus? {
        var bootstrapStatus = declared?.bootstrapStatus(
            isSynchronized: status.isSynchronized, logged: status.logged)
        bootstrapStatus?.ensemble = .init(
            generation: peers.generation, family: peers.family,
            voterCount: status.membership.voters.count)
        return bootstrapStatus
    }
}

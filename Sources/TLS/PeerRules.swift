internal import Synchronization

/// Which certificates of its own CA a managed member refuses. All contexts of a node share one object.
///
/// - Source: docs/internals/trust.md, "Members".
package final class PeerRules: Sendable {
    /// Grows with each restore of the ensemble.
    package let generation: Int
    private let refusedKeys = Mutex<Set<String>>([])
    private let changes = Atomic(0)
    private let isOutdated = Atomic(false)

    package init(generation: Int) { self.generation = generation }

    /// The common name in the certificates of all members.
    package static func memberName(generation: Int) -> String { "Aviary member \(generation)" }

    /// Nil if the certificate is not that of a managed member.
    package static func generation(of certificate: Certificate) -> Int? {
        let number = certificate.subject.split(separator: " ").last.flatMap { Int($0) }
        return number.flatMap {
            certificate.subject == "CN=" + memberName(generation: $0) ? $0 : nil
        }
    }

    /// Whether a member of a later generation has shown its certificate.
    package var hasMetSuccessor: Bool { isOutdated.load(ordering: .relaxed) }

    /// Open connections check their peer again when this changes.
    var version: Int { changes.load(ordering: .acquiring) }

    /// Replaces the fingerprints of the keys of removed members.
    package func refuse(_ keys: Set<String>) {
        if refusedKeys.withLock({ exchange(&$0, with: keys) }) != keys {
            changes.add(1, ordering: .releasing)
        }
    }

    package func refuses(key: String) -> Bool { refusedKeys.withLock { $0.contains(key) } }

    /// Judges a certificate that a trusted authority has signed.
    func check(_ peer: Certificate, asMember: Bool) throws(TLSError) {
        let (theirs, name) = (
            Self.generation(of: peer), "the certificate of \(peer.hosts.first ?? peer.subject)"
        )
        if refuses(key: peer.key) {
            var error = TLSError("\(name) belongs to a removed member")
            error.isPeerRevoked = true
            throw error
        }
        if theirs == nil, asMember { throw TLSError("\(name) is not a member's") }
        if let theirs, theirs < generation {
            throw TLSError("\(name) belongs to a member from before the restore")
        }
    }

    /// Judges a peer that has also proven that it has its key. Anybody can show a copy of a certificate.
    func check(proven peer: Certificate, asMember: Bool) throws(TLSError) {
        try check(peer, asMember: asMember)
        guard Self.generation(of: peer) ?? generation > generation else { return }
        if asMember { isOutdated.store(true, ordering: .relaxed) }
        throw TLSError(
            "the certificate of \(peer.hosts.first ?? peer.subject) belongs to a restored ensemble")
    }
}

internal import Synchronization

/// Which certificates of its own CA a managed member refuses. All contexts of a node share one object.
///
/// - Source: docs/internals/trust.md, "Members".
package final class PeerRules: Sendable {
    /// Grows with each restore of the ensemble.
    package let generation: Int
    private let refusedKeys = Mutex<Set<String>>([])
    private let changes = Atomic(0)
    private let knownFamily = Mutex<Set<String>>([])
    private let met = Mutex<Successor?>(nil)
    /// Whether the bootstrap statuses of the declared nodes decide between ensembles from different
    /// restores.
    private let isDeclared: Bool
    private let onSuccessor: @Sendable () -> Void

    /// A member of a later generation.
    package enum Successor: Sendable {
        /// Its ensemble has the same origin as this one.
        case proven
        /// The origin of one of the two is unknown, as with a certificate of version 0.4.
        case possible
    }

    /// `onSuccessor` is called on the thread of a connection, when `successor` was set.
    package init(
        generation: Int, isDeclared: Bool = false, onSuccessor: @escaping @Sendable () -> Void = {}
    ) {
        self.isDeclared = isDeclared
        self.generation = generation
        self.onSuccessor = onSuccessor
    }

    /// The names of this ensemble and of those that it has replaced, as far as they are known.
    package var family: Set<String> {
        get { knownFamily.withLock { $0 } }
        set { knownFamily.withLock { $0 = newValue } }
    }

    private static let familyPrefix: String = "urn:aviary:ensemble:"

    /// The alternative names by which a member's certificate tells its family.
    package static func uris(ofFamily names: Set<String>) -> [String] {
        names.sorted().map { familyPrefix + $0 }
    }

    package static func family(of certificate: Certificate) -> Set<String> {
        let prefix = Array("URI:\(familyPrefix)".utf8)
        let names = certificate.otherNames.filter { $0.starts(with: prefix) }
        return Set(names.map { String(decoding: $0.dropFirst(prefix.count), as: UTF8.self) })
    }

    /// The common name in the certificates of all members.
    package static func memberName(generation: Int) -> String { "Aviary member \(generation)" }

    /// Nil if the certificate is not that of a managed member.
    package static func generation(of certificate: Certificate) -> Int? {
        let number = certificate.subject.split(separator: " ").last.flatMap { Int($0) }
        return number.flatMap {
            certificate.subject == "CN=" + memberName(generation: $0) ? $0 : nil
        }
    }

    /// Nil until a member of a later generation has shown its certificate.
    package var successor: Successor? { met.withLock { $0 } }

    /// From now on, this node refuses its own members.
    package func markSuperseded(to successor: Successor) {
        met.withLock { $0 = $0 == .proven ? .proven : successor }
        changes.add(1, ordering: .releasing)
        onSuccessor()
    }

    /// Open connections check their peer again when this changes.
    var version: Int { changes.load(ordering: .acquiring) }

    /// Replaces the fingerprints of the keys of removed members.
    package func setRefusedKeys(_ keys: Set<String>) {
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
        guard Self.generation(of: peer) ?? generation > generation else {
            // Without other members, a replaced node cannot commit a write while it stops.
            if asMember, successor != nil {
                throw TLSError("a restored ensemble has replaced this one")
            }
            return
        }
        let name = "the certificate of \(peer.hosts.first ?? peer.subject)"
        let theirs = Self.family(of: peer)
        let isKnown = !theirs.isEmpty && !family.isEmpty
        if isKnown, theirs.isDisjoint(with: family) {
            throw TLSError("\(name) belongs to another ensemble")
        }
        if asMember, !isDeclared || theirs.isSuperset(of: family) {
            markSuperseded(to: isKnown ? .proven : .possible)
        }
        throw TLSError("\(name) belongs to a restored ensemble")
    }
}

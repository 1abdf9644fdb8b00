package import Jute
import Zab

/// The result of comparing this member's digests with the other members' digests.
package enum DigestVerdict: Equatable, Sendable {
    /// No member is known to have a different digest at the same zxid.
    case same
    /// The members in `by` are a quorum, and their state differs from this member's.
    case outvoted(at: Zxid, by: Set<PeerID>)
    /// This member has the same state as a quorum. The members in the set have a different state.
    case outvotes(Set<PeerID>)
    /// Digests differ, and too few digests are known to decide which are right.
    case undecided(at: Zxid)
}

extension DigestVerdict {
    /// Compares the digests of all members. A digest is right if a quorum has it. Even the leader's
    /// digest can be wrong.
    ///
    /// - Parameters:
    ///   - own: This member's digests, by zxid.
    ///   - others: The digests that the other members have published.
    ///   - id: This member's id.
    ///   - quorum: Decides which members are a quorum.
    /// - Source: docs/internals/recovery.md, "Digests".
    init(
        own: [Zxid: UInt64], others: [PeerID: [Zxid: UInt64]], id: PeerID, quorum: QuorumVerifier
    ) {
        var verdict = DigestVerdict.same
        var outvoted: Set<PeerID> = []
        for (zxid, digest) in own.sorted(by: { $0.key < $1.key }) {
            var holders: [UInt64: Set<PeerID>] = [digest: [id]]
            for (peer, digests) in others {
                if let other = digests[zxid] { holders[other, default: []].insert(peer) }
            }
            guard holders.count > 1 else { continue }
            guard let winner = holders.first(where: { quorum.isQuorum($0.value) }) else {
                verdict = .undecided(at: zxid)
                continue
            }
            guard winner.key == digest else {
                self = .outvoted(at: zxid, by: winner.value)
                return
            }
            for (other, peers) in holders where other != digest { outvoted.formUnion(peers) }
        }
        self = outvoted.isEmpty ? verdict : .outvotes(outvoted)
    }
}

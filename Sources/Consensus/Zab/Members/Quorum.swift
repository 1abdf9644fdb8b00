package import Jute

/// Decides whether a set of servers is a quorum.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Quorums".
package enum QuorumVerifier: Equatable, Sendable {
    /// More than half of the voters.
    case majority(voters: Set<PeerID>)
    /// More than half of the weight in more than half of the groups. Groups of weight 0 do not
    /// count.
    case hierarchical(groups: [Int64: Set<PeerID>], weights: [PeerID: Int64])
    /// A quorum of each of several memberships, while the members change. The guests take part in
    /// elections like voters, but no quorum needs them.
    case joint([QuorumVerifier], guests: Set<PeerID>)

    package var voters: Set<PeerID> {
        switch self {
        case .majority(let voters):
            voters
        case .hierarchical(let groups, _):
            groups.values.reduce(into: []) { $0.formUnion($1) }
        case .joint(let parts, let guests):
            parts.reduce(guests) { $0.union($1.voters) }
        }
    }

    func isGuest(_ peer: PeerID) -> Bool {
        guard case .joint(let parts, let guests) = self else { return false }
        return guests.contains(peer) && !parts.contains { $0.voters.contains(peer) }
    }

    /// The weight of a server's vote. A server of weight 0 can never be elected.
    package func weight(of peer: PeerID) -> Int64 {
        switch self {
        case .majority(let voters): voters.contains(peer) ? 1 : 0
        case .hierarchical(_, let weights): weights[peer] ?? 1
        case .joint(let parts, let guests):
            parts.filter { $0.voters.contains(peer) }.map { $0.weight(of: peer) }.max()
                ?? (guests.contains(peer) ? 1 : 0)
        }
    }

    package func isQuorum(_ acknowledged: Set<PeerID>) -> Bool {
        isQuorum(where: acknowledged.contains)
    }

    /// Whether the servers for which `counts` is true are a quorum.
    func isQuorum(where counts: (PeerID) -> Bool) -> Bool {
        switch self {
        case .majority(let voters):
            return voters.count(where: counts) > voters.count / 2
        case .hierarchical(let groups, _):
            let weighty = groups.values.filter { totalWeight(of: $0) > 0 }
            let won = weighty.filter { group in
                totalWeight(of: group.filter(counts)) > totalWeight(of: group) / 2
            }
            return won.count > weighty.count / 2
        case .joint(let parts, _):
            return parts.allSatisfy { $0.isQuorum(where: counts) }
        }
    }

    /// How many servers in `live` can fail without a loss of the quorum, no matter which ones fail.
    /// 0 if `live` itself is not a quorum.
    @export(interface)
    package func failureTolerance(of live: Set<PeerID>) -> Int {
        guard isQuorum(live) else { return 0 }
        switch self {
        case .majority(let voters):
            return live.intersection(voters).count - voters.count / 2 - 1
        case .hierarchical(let groups, _):
            // In the worst case, the heaviest servers of the weakest groups fail.
            let weighty = groups.values.filter { totalWeight(of: $0) > 0 }
            let needed = weighty.compactMap { group -> Int? in
                var rest = totalWeight(of: group.intersection(live)) - totalWeight(of: group) / 2
                guard rest > 0 else { return nil }
                var failures = 0
                for weight in group.intersection(live).map(weight).sorted(by: >) where rest > 0 {
                    rest -= weight
                    failures += 1
                }
                return failures
            }
            return needed.sorted().prefix(needed.count - weighty.count / 2).reduce(0, +) - 1
        case .joint(let parts, _):
            return parts.map { $0.failureTolerance(of: live) }.min() ?? 0
        }
    }

    private func totalWeight(of peers: Set<PeerID>) -> Int64 {
        peers.reduce(0) { $0 + weight(of: $1) }
    }
}

/// What the protocol needs to know about the members of the ensemble.
package struct EnsembleMembers: Equatable, Sendable {
    package var quorum: QuorumVerifier
    /// The configuration text in notifications and in NEWLEADER.
    ///
    /// - Source: docs/internals/zookeeper/quorum-protocol.md, "Configuration text".
    package var configText: [UInt8]
    /// For static members: the version in the name of their `dynamicConfigFile`, from a time when
    /// they could change. ZooKeeper servers with this file still tell this version to their leader.
    var fileVersion: Zxid

    @export(interface)
    package init(quorum: QuorumVerifier, configText: [UInt8] = [], fileVersion: Zxid = .zero) {
        self.quorum = quorum
        self.configText = configText
        self.fileVersion = fileVersion
    }

    package var voters: Set<PeerID> { quorum.voters }

    /// The voters in a fixed order. The order of a `Set` differs in every process.
    package var sortedVoters: [PeerID] { voters.sorted() }
}

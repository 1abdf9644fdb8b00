import Jute

/// What the other voters have said about themselves, and when. This shows which candidates a quorum
/// can reach.
///
/// - Source: docs/internals/zab.md, "Elections".
struct Reachability: Sendable {
    private var voters: [PeerID: (last: Notification, heardAt: Milliseconds)] = [:]
    /// When a voter last said something new about the election.
    private(set) var changedAt: Milliseconds = 0

    /// Stores what a voter says about itself.
    mutating func receive(_ notification: Notification, from voter: PeerID, now: Milliseconds) {
        let last = voters.updateValue((notification, now), forKey: voter)?.last
        let isRepeated =
            last?.state == notification.state && last?.leader == notification.leader
            && last?.electionEpoch == notification.electionEpoch
        if !isRepeated { changedAt = now }
    }

    /// Forgets what a voter has said, because the voter cannot be reached or its messages do not
    /// count.
    mutating func forget(_ voter: PeerID) {
        voters[voter] = nil
    }

    /// The voters that have sent a notification since this time, and what they said. The
    /// candidate status of a ZooKeeper server is nil.
    func candidateStatuses(since time: Milliseconds) -> [PeerID: Notification.CandidateStatus?] {
        voters.filter { $0.value.heardAt >= time }.mapValues(\.last.candidateStatus)
    }

    /// The voters that look for a leader, and have said since this time that they can lead.
    func willingCandidates(since time: Milliseconds) -> [Vote] {
        voters.compactMap { id, heard in
            guard heard.heardAt >= time, heard.last.state == .looking,
                let status = heard.last.candidateStatus, status.canLead
            else { return nil }
            return Vote(leader: id, zxid: status.zxid, peerEpoch: status.epoch)
        }
    }

    /// When a voter has sent its candidate status; nil if its last notification had none.
    func timeOfStatus(of voter: PeerID) -> Milliseconds? {
        voters[voter].flatMap { $0.last.candidateStatus == nil ? nil : $0.heardAt }
    }

    /// Whether a candidate is known to be a ZooKeeper server. An Aviary server sends its candidate
    /// status, unless its vote does not count.
    func isZooKeeper(_ candidate: PeerID) -> Bool {
        voters[candidate].map { $0.last.candidateStatus == nil && $0.last.canElect } ?? false
    }

    /// The last notifications of the ZooKeeper servers that look for a leader. Their age does not
    /// matter, because such a server does not repeat its vote while it receives others.
    var votesOfZooKeeper: [PeerID: Notification] {
        voters.mapValues(\.last).filter(\.value.isVoteOfZooKeeper)
    }

    /// The voters that could vote for this server: those that have sent a notification since this
    /// time, and the ZooKeeper servers that look for a leader. Not voters whose votes do not count,
    /// because they have lost their data.
    func supporters(since time: Milliseconds) -> Set<PeerID> {
        let recent = voters.filter { $0.value.heardAt >= time && $0.value.last.canElect }
        return Set(recent.keys).union(votesOfZooKeeper.keys)
    }

    /// The voters that still look for a leader: those that have sent a notification since this time,
    /// and the ZooKeeper servers that have voted in this round.
    func lookingVoters(since time: Milliseconds, round: Int64) -> Set<PeerID> {
        let recent = voters.filter { $0.value.heardAt >= time && $0.value.last.state == .looking }
        return Set(recent.keys).union(votesOfZooKeeper.filter { $1.electionEpoch >= round }.keys)
    }
}

extension Notification {
    /// False if the sender's vote does not count, because it does not know what it has lost.
    var canElect: Bool { candidateStatus != nil || zxid != .untrusted }

    /// Whether a voter that sends this is a ZooKeeper server which looks for a leader.
    var isVoteOfZooKeeper: Bool {
        state == .looking && candidateStatus == nil && zxid != .untrusted
    }
}

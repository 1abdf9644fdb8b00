import Jute

/// What the other voters have said about themselves, and when. This shows which candidates a quorum
/// can reach.
///
/// - Source: docs/internals/zab.md, "Elections".
struct Reachability: Sendable {
    private var voters: [PeerID: (last: Notification, heardAt: Milliseconds)] = [:]

    /// Stores what a voter says about itself.
    mutating func receive(_ notification: Notification, from voter: PeerID, now: Milliseconds) {
        voters[voter] = (notification, now)
    }

    /// Forgets what a voter has said, because the voter cannot be reached or its messages do not
    /// count.
    mutating func lost(_ voter: PeerID) {
        voters[voter] = nil
    }

    /// The voters that have sent a notification since this time, and what they said. The
    /// standing of a ZooKeeper server is nil.
    func heard(since time: Milliseconds) -> [PeerID: Notification.Standing?] {
        voters.filter { $0.value.heardAt >= time }.mapValues(\.last.standing)
    }

    /// The votes of the ZooKeeper servers that look for a leader, in any order. The age of a vote
    /// does not matter, because such a server does not repeat its vote while it receives others.
    var votesOfZooKeeper: [Vote] {
        var votes: [Vote] = []
        for (last, _) in voters.values where last.state == .looking && last.standing == nil {
            if last.zxid != .untrusted { votes.append(Vote(last)) }
        }
        return votes
    }

    /// The voters that have sent a notification since this time, and still look for a leader.
    func looking(since time: Milliseconds) -> Set<PeerID> {
        Set(voters.filter { $0.value.heardAt >= time && $0.value.last.state == .looking }.keys)
    }
}

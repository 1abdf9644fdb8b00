import Jute
import Zab

/// Gives the data of a synchronization's packets to a real leader or learner, because only these
/// parse them.
enum Handshakes {
    /// The data of a SNAP: the ends of two epochs, and their checksums.
    static var epochEnds: [UInt8] {
        var writer = JuteWriter()
        writer.write(int: 2)
        for epoch: Epoch in [1, 2] { writer.write(zxid: Zxid(epoch: epoch, counter: 3)) }
        for checksum: Int32 in [0, 7] { writer.write(int: checksum) }
        return writer.bytes
    }

    /// The data of an ACKEPOCH: currentEpoch 2, version 1, no need for a snapshot, and `epochEnds`.
    static var ackEpoch: [UInt8] { [0, 0, 0, 2, 0, 0, 0, 1, 0] + epochEnds }

    private static let last = Zxid(epoch: 2, counter: 3)

    /// A server that has the transactions 1 to 3 of the epochs 1 and 2.
    private static func server(voters: Set<PeerID>, memberships: MembershipState? = nil) -> Peer {
        let log = [1, 2].flatMap { epoch in
            (1...3).map { Proposal(zxid: Zxid(epoch: epoch, counter: $0), payload: [1]) }
        }
        var peer = Peer(
            id: 1, ensemble: EnsembleMembers(quorum: .majority(voters: voters)),
            memberships: memberships,
            timing: Timing(),
            log: RecentLog(floor: .zero, proposals: log, lastCommitted: last), acceptedEpoch: 2,
            currentEpoch: 2, now: 0)
        peer.step(.start(heldFor: nil), now: 0)
        return peer
    }

    /// An observer introduces itself to a leader, and then sends this ACKEPOCH.
    static func lead(receiving ackEpoch: [UInt8]) {
        var leader = server(voters: [1])
        precondition(leader.status.role == .leading)
        let info = QuorumPacket(.observerInfo, zxid: .zero, data: LearnerInfo(id: 2).data)
        leader.step(.learnerConnected(1), now: 0)
        leader.step(.fromLearner(info, 1), now: 0)
        leader.step(.fromLearner(QuorumPacket(.ackEpoch, zxid: last, data: ackEpoch), 1), now: 0)
        leader.step(.learnerReady(1), now: 0)
    }

    /// A server that looks for a leader hears of these members: as uncommitted, then as committed.
    static func hear(members text: [UInt8]) {
        let own = Array("server.1=a:1:2,server.2=b:1:2".utf8)
        guard let members = Membership(ifValid: own) else { preconditionFailure("they are valid") }
        var memberships = MembershipState(committed: members)
        memberships.own = members[1]
        var peer = server(voters: [1, 2], memberships: memberships)
        var vote = Notification(
            state: .looking, leader: 1, zxid: last, electionEpoch: 9, peerEpoch: 2, config: own)
        vote.proposedConfig = text
        peer.step(.notification(vote, from: 2), now: 0)
        vote.config = text
        peer.step(.notification(vote, from: 2), now: 0)
        peer.step(.tick, now: 1_000)
    }

    /// A follower receives a SNAP with this data, and installs the state.
    static func follow(receiving epochEnds: [UInt8]) {
        var follower = server(voters: [1, 2, 3])
        for (sender, state) in [(2, Notification.State.following), (3, .leading)] {
            let vote = Notification(
                state: state, leader: 3, zxid: last, electionEpoch: 9, peerEpoch: 2, config: nil)
            follower.step(.notification(vote, from: PeerID(sender)), now: 0)
        }
        precondition(follower.status.role == .following)
        let epoch = Zxid(epoch: 3, counter: 0)
        let inputs: [Zab.Input] = [
            .connectedToLeader,
            .fromLeader(QuorumPacket(.leaderInfo, zxid: epoch, data: [0, 1, 0, 0, 0, 0, 0, 1])),
            .fromLeader(QuorumPacket(.snap, zxid: last, data: epochEnds)),
            .snapshotReceived, .snapshotInstalled,
            .fromLeader(QuorumPacket(.newLeader, zxid: epoch)),
        ]
        for input in inputs { follower.step(input, now: 0) }
    }
}

import Basics
import Jute

// The leader chooses a new epoch, and a quorum promises to follow it.
extension Leader {
    mutating func receiveLearnerInfo(
        _ packet: QuorumPacket, connection: LearnerConnection, state: inout PeerState
    ) throws(RoleEnded) {
        guard packet.kind == .followerInfo || packet.kind == .observerInfo else {
            return close(
                connection, reason: "\(packet.kind) instead of FOLLOWERINFO", state: &state)
        }
        let info: LearnerInfo
        do throws(JuteError) {
            info = try LearnerInfo(data: packet.data)
        } catch {
            return close(connection, reason: "malformed FOLLOWERINFO", state: &state)
        }
        guard info.protocolVersion >= LearnerInfo.currentProtocolVersion else {
            return close(
                connection, reason: "protocol \(info.protocolVersion) is too old", state: &state)
        }
        if let id = info.id, state.strangers[id] != nil {
            return close(connection, reason: "it has the data of another ensemble", state: &state)
        }
        guard state.isOwnEnsemble(info) else {
            return close(
                connection, reason: "it looks for the leader of another ensemble", state: &state)
        }
        let version = state.memberships?.newest.version ?? state.ensemble.fileVersion
        // ZooKeeper sets a version with the counter 0 as soon as it has `reconfigEnabled`.
        let isUnchanged = state.memberships == nil && Zxid(rawValue: info.configVersion).beginsEpoch
        guard info.configVersion <= version.rawValue || isUnchanged else {
            return close(connection, reason: "its configuration is newer", state: &state)
        }
        let accepted = packet.zxid.epoch
        guard accepted <= state.acceptedEpoch + Leader.maxEpochJump,
            accepted < Leader.endOfEpochs
        else {
            return close(
                connection, reason: "it says that it has promised epoch \(accepted)", state: &state)
        }
        if info.id == nil { lastInventedID -= 1 }
        let id = info.id ?? lastInventedID
        guard id != state.id else {
            return close(connection, reason: "it has the id of this leader", state: &state)
        }
        // A line that cannot be read counts as none.
        let server = info.line.flatMap { try? Server(id: id, parsing: $0) }
        if let server, let other = state.memberships?.memberDisplacing(server) {
            return close(
                connection, reason: "server \(id) is at \(other.addresses) now", state: &state)
        }
        if let older = connections.first(where: { followers[$0]?.id == id }) {
            recordLateLearner(of: older, &state)
            close(older, reason: "server \(id) connected again", state: &state)
        }
        inLaterElection.remove(id)
        followers[connection]?.id = id
        followers[connection]?.observes = packet.kind == .observerInfo
        servers[connection] = server
        followers[connection]?.stage = .introduced
        // If the members can change, every follower can become a voter.
        guard state.ensemble.voters.contains(id) || state.memberships != nil,
            packet.kind == .followerInfo
        else { return }
        state.highestPromiseHeard = max(state.highestPromiseHeard, accepted)
        if case .discovery(let heard) = phase {
            phase = .discovery(heard.adding(id, accepted: accepted))
        }
        guard let epoch else { return }
        // If server `id` has promised a higher epoch, it cannot follow this leader. So this leader
        // gives up its role. After a new election, the epoch is higher.
        guard accepted <= epoch else {
            throw RoleEnded("server \(id) has promised epoch \(accepted)")
        }
    }

    /// Called when the members have changed. See `MembershipState.memberDisplacing`.
    mutating func closeDisplacedLearners(_ state: inout PeerState) {
        for connection in connections {
            guard let server = servers[connection],
                let other = state.memberships?.memberDisplacing(server)
            else { continue }
            close(
                connection, reason: "server \(server.id) is at \(other.addresses) now",
                state: &state)
        }
    }

    /// A zxid has 32 bits for its epoch. One of them is the sign.
    private static let endOfEpochs = Epoch(Int32.max)
    /// A learner is rejected if its acceptedEpoch is higher than this server's acceptedEpoch plus
    /// this number. Each election uses only one epoch, so a real member never reaches this limit.
    /// Without this limit, a foreign server could use up all epochs with one message.
    static let maxEpochJump: Epoch = 1 << 16

    mutating func receiveAckEpoch(
        _ packet: QuorumPacket, connection: LearnerConnection, state: inout PeerState
    ) {
        guard packet.kind == .ackEpoch, let data = packet.data else {
            return close(connection, reason: "\(packet.kind) instead of ACKEPOCH", state: &state)
        }
        let told: AckEpoch
        do throws(JuteError) {
            told = try AckEpoch(data: data)
        } catch {
            return close(connection, reason: "malformed ACKEPOCH", state: &state)
        }
        let isStatic = !told.isOriginals && servers[connection] == nil
        guard !isStatic || state.memberships?.hasChanged != true else {
            return close(
                connection, reason: "the members have changed: it needs reconfigEnabled",
                state: &state)
        }
        followers[connection]?.isOriginal = told.isOriginals
        followers[connection]?.isStatic = isStatic
        if told.currentEpoch != -1, case .promising = phase {
            let end = LogEnd(epoch: told.currentEpoch, zxid: packet.zxid)
            guard end <= initialEnd else {
                return close(connection, reason: "it is ahead of this leader", state: &state)
            }
            // If the learner has restored data that no leader has used yet, its log must end
            // where this leader's log ends. The reason: perhaps the learner once had newer
            // transactions, lost its disk, and got the restored data again. This leader may lack
            // some of these transactions, so it must not count the learner's promise.
            guard end == initialEnd || !state.isUntriedRestoration(end) else {
                return close(
                    connection, reason: "its restored data are older than this leader's",
                    state: &state)
            }
            if let follower = followers[connection], let id = follower.id, !follower.observes,
                packet.zxid != .untrusted, state.ensemble.voters.contains(id),
                told.isOriginals || !state.hasEarlierDisk(id, endingAt: packet.zxid)
            {
                countPromise(of: id, connection, &state)
            }
        }
        followers[connection]?.stage = .promised(last: packet.zxid, told)
    }

    /// Handles a new promise. As soon as a quorum has promised, asks these voters to confirm their
    /// promises.
    ///
    /// The reason: a voter can promise, lose its disk, and follow the old leader again, as long as
    /// a quorum of the other voters has not promised. The old leader can then commit transactions
    /// that this leader lacks. So a promise counts only if the voter still has it after all
    /// promises of the quorum have arrived. This applies to the last one too, which may have been
    /// delayed. ZooKeeper servers cannot confirm a promise, so their promises count without it.
    private mutating func countPromise(
        of id: PeerID, _ connection: LearnerConnection, _ state: inout PeerState
    ) {
        followers[connection]?.hasPromised = true
        // If these two are a quorum, the old leader has no quorum without the voter, even before
        // its promise. So the voter cannot follow the old leader again.
        promised = [state.id, id]
        if state.ensemble.quorum.isQuorum(promised) { return }
        promiseRound += 1
        let all = followers.values.filter(\.hasPromised)
        promised = Set([state.id] + all.filter(\.isOriginal).compactMap(\.id))
        guard state.ensemble.quorum.isQuorum(promised.union(all.compactMap(\.id))) else { return }
        let ping = QuorumPacket(.ping, zxid: Zxid(epoch: 0, counter: promiseRound))
        for other in connections
        where followers[other].map({ $0.hasPromised && !$0.isOriginal }) == true {
            state.perform(.send(ping, other))
        }
    }

    /// Handles the answer to a PING of `countPromise`.
    mutating func confirmPromise(_ packet: QuorumPacket, of follower: Follower) {
        guard follower.hasPromised, packet.zxid.counter == promiseRound, let id = follower.id
        else { return }
        promised.insert(id)
    }
}

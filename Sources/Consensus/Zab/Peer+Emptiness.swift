import Jute

// A server with an empty disk votes only after all other voters have said that their disks are
// empty too. The only voter asks its observers instead. See `EmptinessPoll`.
extension Peer {
    /// Handles what another voter says about empty disks.
    ///
    /// - Returns: True if the voter has asked a question that this server can answer.
    mutating func receiveEmptiness(_ emptiness: Notification.Emptiness, from voter: PeerID) -> Bool
    {
        if emptiness.question != 0 { state.emptinessQuestions[voter] = emptiness.question }
        emptinessPoll?.receive(emptiness, from: voter)
        if let poll = emptinessPoll, poll.isUnanimous {
            // Perhaps this server is not new, but has lost its disk, and so has forgotten a promise
            // to follow an epoch. Another voter may have made the same promise. So this server
            // accepts the highest epoch that the others have promised to follow.
            if poll.highestPromise > state.acceptedEpoch {
                state.setAcceptedEpoch(poll.highestPromise)
            }
            state.trustLog()
            lookForLeader()
        }
        return emptiness.question != 0 && hasNeverLogged
    }

    /// Whether this server is certain that its log never had a transaction.
    private var hasNeverLogged: Bool {
        guard isLooking, state.log.lastLogged == .zero else { return false }
        return state.integrity == .trusted || state.integrity == .empty
    }

    /// What to tell a voter about empty disks; nil if there is neither a question nor an answer.
    func emptiness(for voter: PeerID) -> Notification.Emptiness? {
        let question = emptinessPoll.flatMap { $0.missing.contains(voter) ? $0.question : nil }
        let answer = hasNeverLogged ? state.emptinessQuestions[voter] : nil
        guard question != nil || answer != nil else { return nil }
        return Notification.Emptiness(
            question: question ?? 0, answer: answer ?? 0, acceptedEpoch: state.acceptedEpoch)
    }
}

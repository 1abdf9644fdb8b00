import Jute
import Zab

// A test names an effect without its receiver.
extension Effect {
    static func saveAcceptedEpoch(_ a: Epoch) -> Effect { .disk(.saveAcceptedEpoch(a)) }
    static func saveCurrentEpoch(_ a: Epoch) -> Effect { .disk(.saveCurrentEpoch(a)) }
    static func saveLoss(through a: Zxid) -> Effect { .disk(.saveLoss(through: a)) }
    static let trustLog = Effect.disk(.trustLog)
    static func saveMembers(committed a: Membership, announced b: Membership?) -> Effect {
        .disk(.saveMembers(committed: a, announced: b))
    }
    static func append(_ a: Proposal, generation b: Int) -> Effect {
        .disk(.append(a, generation: b))
    }
    static let drainLog = Effect.replica(.drainLog)
    static func truncateLog(after a: Zxid) -> Effect { .replica(.truncateLog(after: a)) }
    static func connect(to a: PeerID) -> Effect { .network(.connect(to: a)) }
    static func sendToLeader(_ a: QuorumPacket) -> Effect { .network(.sendToLeader(a)) }
    static let disconnectFromLeader = Effect.network(.disconnectFromLeader)
    static func beginSnapshot(_ a: Zxid, isExact b: Bool, digest c: UInt64?) -> Effect {
        .replica(.beginSnapshot(a, isExact: b, digest: c))
    }
    static func installSnapshot(_ a: Zxid, _ b: EpochEnds, losesTransactions c: Bool) -> Effect {
        .replica(.installSnapshot(a, b, losesTransactions: c))
    }
    static let serveSnapshot = Effect.replica(.serveSnapshot)
    static let discardSnapshot = Effect.replica(.discardSnapshot)
    static func restart(reason a: String) -> Effect { .disk(.restart(reason: a)) }
    static func synced(through a: Zxid) -> Effect { .replica(.synced(through: a)) }
    static let listen = Effect.network(.listen)
    static let stopListening = Effect.network(.stopListening)
    static func send(_ a: QuorumPacket, _ b: LearnerConnection) -> Effect { .network(.send(a, b)) }
    static func forwarded(_ a: ForwardedRequest, identities b: [Identity], _ c: LearnerConnection)
        -> Effect
    { .replica(.forwarded(a, identities: b, c)) }
    static func readConfirmed(_ a: ReadToken, through b: Zxid) -> Effect {
        .replica(.readConfirmed(a, through: b))
    }
    static let readsAbandoned = Effect.replica(.readsAbandoned)
    static func metStranger(_ a: PeerID, _ b: EnsembleID) -> Effect { .notice(.metStranger(a, b)) }
    static func metOutsider(_ a: PeerID) -> Effect { .notice(.metOutsider(a)) }
    static func awaitsEmptyVoters(_ a: Set<PeerID>) -> Effect { .notice(.awaitsEmptyVoters(a)) }
}

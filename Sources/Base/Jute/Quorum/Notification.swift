/// The id of an ensemble: a random number, chosen when the ensemble is created. Zxids of different
/// ensembles cannot be compared.
package typealias EnsembleID = UInt64

/// A message that servers send each other during an election.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Notifications".
package struct Notification: Equatable, Sendable {
    package enum State: Int32, Sendable {
        case looking = 0
        case following = 1
        case leading = 2
        case observing = 3
    }

    package var state: State
    /// The server that the sender votes for or follows.
    package var leader: PeerID
    /// The last logged zxid of that server.
    package var zxid: Zxid
    /// The number of the sender's election round.
    package var electionEpoch: Int64
    /// The currentEpoch of the proposed leader.
    package var peerEpoch: Epoch
    /// The sender's last committed configuration as UTF-8 text; nil from ZooKeeper before 3.5.
    package var config: [UInt8]?
    /// A newer configuration that the sender has, and that may be uncommitted; nil if there is
    /// none, and from ZooKeeper servers.
    package var proposedConfig: [UInt8]?
    /// The id of the ensemble to which the sender's history belongs; nil if the history has no such
    /// id, or if the sender is a ZooKeeper server.
    package var ensemble: EnsembleID?
    /// Earlier ensembles that `ensemble` has replaced.
    package var replaced: [EnsembleID] = []
    /// The sender's setting `cluster.id` as UTF-8 text; nil if it has none.
    package var clusterName: [UInt8]?
    /// False for ZooKeeper.
    package var obeysAccessList: Bool = false
    /// Asks the receiver whether its log is empty, or answers this question; nil from ZooKeeper
    /// servers.
    package var emptiness: Emptiness?

    /// Asks whether the receiver's log is empty, answers this question, or does both.
    ///
    /// A server asks this question if its disk is empty. A voter answers only if its log never had
    /// a transaction. The answer contains the number of the question.
    package struct Emptiness: Equatable, Sendable {
        /// The random number of the sender's question; 0 if it does not ask.
        package var question: UInt64
        /// The number of the question that this message answers; 0 if it answers none.
        package var answer: UInt64
        /// The highest epoch that the sender has promised to follow.
        package var acceptedEpoch: Epoch

        package init(question: UInt64 = 0, answer: UInt64 = 0, acceptedEpoch: Epoch = 0) {
            self.question = question
            self.answer = answer
            self.acceptedEpoch = acceptedEpoch
        }
    }

    /// Whether the sender could lead, and which voters it can reach; nil from ZooKeeper servers,
    /// and from servers whose votes do not count.
    package var candidateStatus: CandidateStatus?

    /// What a voter says about itself in an election. The other voters use it to find a candidate
    /// that a quorum can reach.
    package struct CandidateStatus: Equatable, Sendable {
        /// The sender's currentEpoch.
        package var epoch: Epoch
        /// The last zxid in the sender's log. If the sender has lost data: the last zxid that was
        /// ever in its log.
        package var zxid: Zxid
        /// False if the sender has lost data. Also false if it asks the voters to prefer other
        /// candidates, for example because it was elected recently but got no quorum.
        package var canLead: Bool
        /// The voters that the sender can reach, including itself.
        package var reachable: [PeerID]

        package init(epoch: Epoch, zxid: Zxid, canLead: Bool, reachable: [PeerID]) {
            self.epoch = epoch
            self.zxid = zxid
            self.canLead = canLead
            self.reachable = reachable
        }
    }

    package init(
        state: State, leader: PeerID, zxid: Zxid, electionEpoch: Int64, peerEpoch: Epoch,
        config: [UInt8]?, ensemble: EnsembleID? = nil, replaced: [EnsembleID] = [],
        emptiness: Emptiness? = nil, candidateStatus: CandidateStatus? = nil
    ) {
        self.state = state
        self.leader = leader
        self.zxid = zxid
        self.electionEpoch = electionEpoch
        self.peerEpoch = peerEpoch
        self.config = config
        self.ensemble = ensemble
        self.replaced = replaced
        self.emptiness = emptiness
        self.candidateStatus = candidateStatus
    }

    /// The highest number of an election round. A server does not count beyond it, so the number
    /// never overflows. Only a faulty server can cause such a high number.
    package static let highestRound: Int64 = 1 << 62

    /// Aviary adds up to seven fields after the configuration, in the order of these marks. Each
    /// field begins with its mark. ZooKeeper ignores everything after the configuration.
    static let ensembleMark = Array("aviary 1".utf8)
    private static let replacedMark = Array("aviary 2".utf8)
    private static let emptinessMark = Array("aviary 3".utf8)
    private static let candidateStatusMark = Array("aviary 4".utf8)
    private static let proposedMark = Array("aviary 5".utf8)
    static let clusterMark = Array("aviary 6".utf8)

    /// Reads one message without its length prefix.
    ///
    /// - Throws: `.truncated`, `.badLength` or `.badValue`. The caller must skip the message and
    ///   keep the connection open (ZOOKEEPER-3769: a malformed notification killed the receiver).
    package init(message: [UInt8]) throws(JuteError) {
        var reader = JuteReader(message)
        // Before ZooKeeper 3.5, a message had 28 or 40 bytes. Since then, it has at least 44.
        guard message.count == 28 || message.count == 40 || message.count >= 44 else {
            throw .truncated
        }
        guard let state = State(rawValue: try reader.readInt()) else { throw .badValue }
        self.state = state
        leader = try reader.readLong()
        zxid = try reader.readZxid()
        electionEpoch = try reader.readLong()
        guard electionEpoch <= Notification.highestRound else { throw .badValue }
        peerEpoch = message.count == 28 ? zxid.epoch : try reader.readLong()
        guard message.count >= 44, try reader.readInt() >= 2 else { return }
        let length = try reader.readInt()
        guard length >= 0, Int(length) <= reader.remaining else { throw .badLength(length) }
        config = Array(reader.remainingBytes().prefix(Int(length)))
        try reader.skip(Int(length))
        try readExtensionFields(&reader)
    }

    private mutating func readExtensionFields(_ reader: inout JuteReader) throws(JuteError) {
        if reader.skip(prefix: Notification.ensembleMark) {
            ensemble = EnsembleID(bitPattern: try reader.readLong())
        }
        if reader.skip(prefix: Notification.replacedMark) {
            replaced = try reader.readVector(minimumSize: 8) { reader throws(JuteError) in
                EnsembleID(bitPattern: try reader.readLong())
            }
        }
        if reader.skip(prefix: Notification.emptinessMark) {
            let said = Emptiness(
                question: UInt64(bitPattern: try reader.readLong()),
                answer: UInt64(bitPattern: try reader.readLong()),
                acceptedEpoch: try reader.readLong())
            // The receiver may adopt this epoch, and the epoch after it must not overflow.
            guard (0..<Epoch(Int32.max)).contains(said.acceptedEpoch) else { throw .badValue }
            emptiness = said
        }
        if reader.skip(prefix: Notification.candidateStatusMark) {
            candidateStatus = CandidateStatus(
                epoch: try reader.readLong(), zxid: try reader.readZxid(),
                canLead: try reader.readBool(),
                reachable: try reader.readVector(minimumSize: 8) { reader throws(JuteError) in
                    try reader.readLong()
                })
        }
        if reader.skip(prefix: Notification.proposedMark) {
            proposedConfig = try reader.readBuffer()
        }
        if reader.skip(prefix: Notification.clusterMark) {
            clusterName = try reader.readBuffer()
        }
        obeysAccessList = reader.skip(prefix: AccessMark.bytes)
    }

    /// The message without its length prefix, in the form of version 2, followed by Aviary's
    /// fields.
    package var message: [UInt8] {
        var writer = JuteWriter(reserving: 92 + (config?.count ?? 0))
        writer.write(int: state.rawValue)
        writer.write(long: leader)
        writer.write(zxid: zxid)
        writer.write(long: electionEpoch)
        writer.write(long: peerEpoch)
        writer.write(int: 2)
        writer.write(buffer: config ?? [])
        if let ensemble {
            writer.write(raw: Notification.ensembleMark)
            writer.write(long: Int64(bitPattern: ensemble))
        }
        if !replaced.isEmpty {
            writer.write(raw: Notification.replacedMark)
            writer.write(vector: replaced) {
                $0.write(long: Int64(bitPattern: $1))
            }
        }
        if let emptiness {
            writer.write(raw: Notification.emptinessMark)
            writer.write(long: Int64(bitPattern: emptiness.question))
            writer.write(long: Int64(bitPattern: emptiness.answer))
            writer.write(long: emptiness.acceptedEpoch)
        }
        if let candidateStatus {
            writer.write(raw: Notification.candidateStatusMark)
            writer.write(long: candidateStatus.epoch)
            writer.write(zxid: candidateStatus.zxid)
            writer.write(bool: candidateStatus.canLead)
            writer.write(vector: candidateStatus.reachable) { $0.write(long: $1) }
        }
        if let proposedConfig {
            writer.write(raw: Notification.proposedMark)
            writer.write(buffer: proposedConfig)
        }
        if let clusterName {
            writer.write(raw: Notification.clusterMark)
            writer.write(buffer: clusterName)
        }
        if obeysAccessList { writer.write(raw: AccessMark.bytes) }
        return writer.bytes
    }
}

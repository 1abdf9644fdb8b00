package import Jute
package import Zab

/// The connections to other members, real or simulated. They decide nothing, and tell `Core` what
/// arrives. Called only on the replica's thread.
package protocol PeerLinks: AnyObject {
    // MARK: Elections

    /// The servers that have an open election connection.
    var connected: Set<PeerID> { get }
    func setMembers(_ servers: [Server])
    func notify(_ notification: Notification, to peer: PeerID)
    /// Closes one election connection, and returns the address at its other end.
    func drop(_ peer: PeerID) -> String?
    func dropElectionConnections()

    // MARK: To a leader

    func connect(to leader: PeerID)
    func sendToLeader(_ packet: QuorumPacket)
    /// Whether the node does not read from its leader. False for each new connection, and without one.
    var isLeaderPaused: Bool { get set }
    func disconnectFromLeader()

    // MARK: To learners

    /// Whether learners have certificates.
    var hasTLS: Bool { get }
    /// Why a learner's certificate is not for one of these hosts; nil if it is, or if it needs none.
    func certificateProblem(of learner: LearnerConnection, for hosts: [String]) -> String?
    func listen()
    func stopListening()
    func send(_ packet: QuorumPacket, to learner: LearnerConnection)
    /// Sends `header`, and then asks for one piece after the other, until there is none.
    func sendState(
        _ header: QuorumPacket, to learner: LearnerConnection, pieces: @escaping () -> [UInt8]?)
    /// See `NetworkEffect.awaitLearner`.
    func awaitLearner(_ learner: LearnerConnection)
    func close(_ learner: LearnerConnection)

    // MARK: All

    /// Writes the packets that are queued for the leader or the learners.
    func flush()
    /// Closes all connections for good.
    func stop()
}

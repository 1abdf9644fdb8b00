package import APITypes
import Node
import NodeCore

extension NodeInterface {
    /// How much longer a read may wait for a leader. An ordinary election ends within 3.5 s, so it is
    /// only a pause. After that, the client is better served by another node.
    var patienceForLeader: Duration { .milliseconds(3_500) - (leaderlessFor ?? .zero) }

    /// Whether this node has had no leader for longer than an election takes, while others may have one.
    package var isCutOff: Bool { patienceForLeader <= .zero && !roleSummary.isOnlyVoter }

    /// - Throws: `electing` if this node is cut off.
    package func requireLeader() throws(Problem) {
        if isCutOff { throw Problem(.electing) }
    }
}

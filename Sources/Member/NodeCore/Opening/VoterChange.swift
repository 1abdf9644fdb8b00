import Jute
import Zab

/// How an operator has changed the voters in the lines `server.N`, between two starts of a member.
struct VoterChange {
    private let before: Set<PeerID>
    private let after: Set<PeerID>
    private let own: PeerID

    init(from before: Set<PeerID>, to settings: NodeSettings) {
        self.before = before
        after = settings.ensemble.voters
        own = settings.id
    }

    /// Whether the new voters cannot elect a leader beside the old ones, or without their writes.
    var isSafe: Bool {
        // Alone, a node would elect itself, although it may lack acknowledged writes.
        if after == [own] { return before == after }
        // If the lists differ by one voter, each quorum of one shares a voter with each quorum of the
        // other. A single voter had to be stopped to get the new list, so it accepts no more writes.
        return before.count == 1 || before.symmetricDifference(after).count <= 1
    }
}

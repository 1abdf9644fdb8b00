package import Jute
package import PeerTransport

/// Where a node listens for other members, and where it finds them.
package struct LinkSettings: Sendable {
    /// Nil for a node that stands alone.
    package var election: ElectionTransport.Configuration?
    package var quorumListenAddress: PeerAddress?
    package var quorumAddresses: [PeerID: PeerAddress] = [:]
    /// Whether an observer shakes hands on its quorum port, so that the voters can try that port.
    package var answersProbes: Bool = false

    package init() {}
}

import Jute
import Synchronization
import Zab

/// What a node remembers between two polls: when its own role last changed, and the addresses of
/// the other members. It remembers an address even after the znode with this address was deleted.
final class LastKnown: Sendable {
    private struct State {
        var addresses: [PeerID: String] = [:]
        var role: Status.Role?
        var changedAt = ContinuousClock.now
    }

    private let state = Mutex(State())

    private static let unsettledTime = Duration.seconds(10)

    var addresses: [PeerID: String] { state.withLock { $0.addresses } }

    /// - Parameter addresses: The addresses that are published now.
    /// - Returns: These addresses, and the last known address of each member that publishes no
    ///   address now.
    func merge(_ addresses: [PeerID: String]) -> [PeerID: String] {
        state.withLock { state in
            state.addresses.merge(addresses) { _, new in new }
            return state.addresses
        }
    }

    /// Whether the role changed a short time ago, or the node looks for a leader.
    func isUnsettled(_ role: Status.Role) -> Bool {
        state.withLock { state in
            if state.role != role {
                state.role = role
                state.changedAt = .now
            }
            return role == .looking
                || ContinuousClock.now - state.changedAt < LastKnown.unsettledTime
        }
    }
}

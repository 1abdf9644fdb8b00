import Basics
import Jute
import Logging
import Node
import NodeCore
import PeerTransport
import SetUp
import Settings
import Storage
import Synchronization
import TLS
import Zab

/// Shows a restored node's certificate to the members that it has replaced. One handshake ends such a
/// member, which would itself never call a new address.
///
/// - Source: docs/internals/trust.md, "Members that must stay out".
final class OldMemberCaller: Sendable {
    private let old: OldMembers
    private let generation: Int
    /// Without the member's rules, which would refuse an older generation before the handshake ends.
    private let context: TLSContext
    private let node: Node
    private let startedAt: ContinuousClock.Instant = .now
    /// The addresses at which an old member may still appear.
    private let open: Mutex<[HostPort]>
    private let rounds: Atomic<Int> = Atomic(0)

    /// Nil unless `aviary restore` has set this node up. A drill has no old members.
    init?(_ data: MemberData) throws {
        let files = MemberFiles(in: data.configuration.dataDirectory)
        guard let managed = data.managed, let record = try SetUpJournal(files).finished() else {
            return nil
        }
        old = try OldMembers(of: record)
        if old.servers.isEmpty { return nil }
        generation = managed.peers.generation
        context = try TLSContext(.init(certificate: KeyFile(files.certificate)))
        node = data.node
        open = Mutex(old.servers.map(\.electionAddress))
    }

    /// Called once a second. After ten minutes, only each fifth call counts.
    func run() async {
        let round = rounds.add(1, ordering: .relaxed).oldValue
        guard .now - startedAt < .seconds(600) || round.isMultiple(of: 5) else { return }
        let present = node.status.membership.servers.map(\.electionAddress)
        await withDiscardingTaskGroup { group in
            for address in open.withLock({ $0 }) where !present.contains(address) {
                group.addTask { await self.call(address) }
            }
        }
    }

    private func call(_ address: HostPort) async {
        // A renewal replaces the file. If the new one cannot be used, the member reports that.
        _ = try? context.reload(unless: { _ in nil })
        let occupant = await PortOccupant.find(at: PeerAddress(address), with: context)
        guard case .server(let shown) = occupant else { return }
        // An old member closes its ports, and is called on, because it may be started with another disk.
        if old.mayInclude(occupant), PeerRules.generation(of: shown) ?? .max < generation { return }
        open.withLock { $0.removeAll { $0 == address } }
    }
}

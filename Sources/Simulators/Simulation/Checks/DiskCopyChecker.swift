import Jute
import Storage
import Synchronization
import Zab

/// Checks that no operation of a node makes its disk worth less: after each one, a loss of power must
/// leave all that it would have left at the beginning.
final class DiskCopyChecker {
    private struct Worth {
        var last: Zxid = .zero
        var isTrusted: Bool = false
    }

    private final class Copies: Sendable {
        let unchecked: Mutex<[MemoryDisk]> = Mutex([])
    }

    private let node: SimulatedNode
    private let copies: Copies = Copies()
    private let required: Worth
    private let distrusts: Int

    /// - Precondition: All names in the node's folders are durable.
    init(of node: SimulatedNode) {
        self.node = node
        distrusts = node.distrusts
        let found = Self.worth(of: node.disk.copy(), node)
        // A later transaction may be unsynced, or may rightly be cut.
        required = Worth(
            last: min(found.last, node.end.zxid, node.served),
            isTrusted: found.isTrusted && found.last >= node.end.zxid)
        node.disk.afterChange.withLock { [copies, unowned disk = node.disk] action in
            action = { copies.unchecked.withLock { $0.append(disk.copy()) } }
        }
    }

    func stop() { node.disk.afterChange.withLock { $0 = nil } }

    /// Checks the operations since the last call.
    func check() throws(PropertyViolation) {
        for copy in copies.unchecked.withLock({ exchange(&$0, with: []) }) {
            let found = Self.worth(of: copy, node)
            guard found.last >= required.last else {
                throw PropertyViolation(
                    "\(node.id) has given up its copy of \(required.last), and has only \(found.last)"
                )
            }
            guard found.isTrusted || !required.isTrusted || node.distrusts > distrusts else {
                throw PropertyViolation("\(node.id) has given up a whole copy of its data")
            }
        }
    }

    private static func worth(of copy: MemoryDisk, _ node: SimulatedNode) -> Worth {
        do {
            let state = try node.stateAfterPowerLoss(on: copy)
            return Worth(last: state.log.lastLogged, isTrusted: state.integrity == .trusted)
        } catch {
            // Files with which a node cannot start are worth nothing.
            return Worth()
        }
    }
}

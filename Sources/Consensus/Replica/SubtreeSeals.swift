import Jute
import Synchronization
import ZnodeTree

/// Shows that no value, name or ACL in a subtree has changed since the seal was made.
package final class SubtreeSeal: Sendable {
    fileprivate let path: ZnodePath
    fileprivate let isBroken: Atomic<Bool> = Atomic(false)

    fileprivate init(_ path: ZnodePath) { self.path = path }

    var isIntact: Bool { !isBroken.load(ordering: .relaxed) }
}

/// The intact seals of the served tree. They change only under the tree's lock.
final class SubtreeSeals: Sendable {
    private let intact: Mutex<SubtreeTable<SubtreeSeal>> = Mutex(SubtreeTable())

    func seal(_ path: ZnodePath) -> SubtreeSeal {
        intact.withLock { table in
            let seal = table[path.bytes[...]] ?? SubtreeSeal(path)
            table[path.bytes[...]] = seal
            return seal
        }
    }

    func breakSeal(_ seal: SubtreeSeal) {
        if seal.isBroken.exchange(true, ordering: .relaxed) { return }
        intact.withLock { $0[seal.path.bytes[...]] = nil }
    }

    func breakSeals(around changes: [Change]) {
        if intact.withLock({ $0.isEmpty }) { return }
        for index in changes.indices {
            let path = changes[index].path
            var found: [SubtreeSeal] = []
            intact.withLock { $0.forEach(around: path.bytes[...]) { found.append($1) } }
            for seal in found where !SystemPath.isHidden(path, from: seal.path) { breakSeal(seal) }
        }
    }

    func breakAll() {
        for seal in intact.withLock({ $0.values }) { breakSeal(seal) }
    }
}

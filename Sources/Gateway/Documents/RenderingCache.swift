import JSON
import Jute
import Replica
import Synchronization
import ZnodeTree

/// Lets all polls and waiters of a document share one rendering, until its subtree changes.
final class RenderingCache: Sendable {
    struct Key: Hashable {
        let path: ZnodePath
        let values: Document.Values
    }

    private struct Entry {
        let rendering: Rendering
        let seal: SubtreeSeal
        var usedAt: Int
    }

    private struct State {
        var entries: [Key: Entry] = [:]
        var bytes: Int = 0
        var uses: Int = 0
    }

    private static let mostEntries: Int = 4_096
    private let served: ServedTree
    private let mostBytes: Int
    private let state: Mutex<State> = Mutex(State())

    init(_ served: ServedTree, mostBytes: Int) {
        (self.served, self.mostBytes) = (served, mostBytes)
    }

    /// The rendering of the present state, if there is one already.
    func known(_ key: Key) -> (rendering: Rendering, zxid: Zxid)? {
        let entry = state.withLock { state -> Entry? in
            guard let place = state.entries.index(forKey: key) else { return nil }
            state.uses += 1
            state.entries.values[place].usedAt = state.uses
            return state.entries.values[place]
        }
        guard let entry, let zxid = served.zxid(ifIntact: entry.seal) else { return nil }
        return (entry.rendering, zxid)
    }

    /// The rendering is nil if the znode does not exist.
    func present(_ key: Key) -> (rendering: Rendering?, zxid: Zxid) {
        if let (rendering, zxid) = known(key) { return (rendering, zxid) }
        let (tree, seal) = served.view(sealing: key.path)
        let rendering = Rendering(key.path, in: tree, key.values)
        let unused = rendering.map { keep($0, seal, as: key) } ?? [seal]
        unused.forEach(served.release)
        return (rendering, tree.lastApplied)
    }

    /// The newest rendering stays even if it alone exceeds the budget: its waiters need it.
    ///
    /// - Returns: The seals of the entries that have made room.
    private func keep(_ rendering: Rendering, _ seal: SubtreeSeal, as key: Key) -> [SubtreeSeal] {
        state.withLock { state in
            var unused: [SubtreeSeal] = []
            func remove(_ key: Key) {
                guard let old = state.entries.removeValue(forKey: key) else { return }
                state.bytes -= old.rendering.memoryBytes
                if old.seal !== seal { unused.append(old.seal) }
            }
            remove(key)
            state.bytes += rendering.memoryBytes
            if state.bytes > mostBytes || state.entries.count >= Self.mostEntries {
                // A quarter is freed at once, so that sorting is rare.
                for (oldest, _) in state.entries.sorted(by: { $0.value.usedAt < $1.value.usedAt })
                where state.bytes > mostBytes / 4 * 3
                    || state.entries.count > Self.mostEntries / 4 * 3
                {
                    remove(oldest)
                }
            }
            state.entries[key] = Entry(rendering: rendering, seal: seal, usedAt: state.uses)
            return unused
        }
    }
}

package import APITypes
package import JSON
package import Jute
package import Replica
import Synchronization
package import ZnodeTree

/// Lets all polls and waiters of a document share one rendering, until its subtree changes. It also
/// keeps the last few earlier renderings, from which readers can get a patch.
package final class RenderingCache: Sendable {
    package struct Key: Hashable, Sendable {
        package let path: ZnodePath
        package let values: Document.Values
        package let omitsParts: Bool

        package init(path: ZnodePath, values: Document.Values, omitsParts: Bool = false) {
            self.omitsParts = omitsParts
            self.path = path
            self.values = values
        }

        /// Nil if the znode does not exist.
        package func render(_ tree: DataTree) -> RenderedDocument? {
            RenderedDocument(path, in: tree, values, omitsParts: omitsParts)
        }
    }

    /// One state of a document.
    package struct Found {
        /// Nil if the znode does not exist.
        package let rendering: RenderedDocument?
        package let zxid: Zxid
        var patches: [DocumentPatch] = []
    }

    private struct Entry {
        let rendering: RenderedDocument
        /// The last transaction of the tree that was rendered.
        let madeAt: Zxid
        let seal: SubtreeSeal
        /// The newest base first.
        var patches: [DocumentPatch] = []
        var usedAt: Int = 0

        var patchBytes: Int { patches.reduce(0) { $0 + $1.memoryBytes } }
        var bytes: Int { rendering.memoryBytes + patchBytes }
    }

    private struct State {
        var entries: [Key: Entry] = [:]
        var bytes: Int = 0
        var uses: Int = 0
    }

    private static let maxEntries: Int = 4_096
    private static let maxPatches: Int = 8
    private let served: ServedTree
    private let maxBytes: Int
    private let state: Mutex<State> = Mutex(State())

    package init(_ served: ServedTree, maxBytes: Int) {
        self.served = served
        self.maxBytes = maxBytes
    }

    /// The present state, if it is rendered already.
    package func cached(_ key: Key) -> Found? {
        guard let entry = lookUpAndTouch(key), let zxid = served.zxid(ifIntact: entry.seal) else {
            return nil
        }
        return Found(rendering: entry.rendering, zxid: zxid, patches: entry.patches)
    }

    package func cachedOrRendered(_ key: Key) -> Found {
        if let found = cached(key) { return found }
        let (tree, seal) = served.view(sealing: key.path)
        guard let rendering = key.render(tree) else {
            served.release(seal)
            return Found(rendering: nil, zxid: tree.lastApplied)
        }
        var entry = Entry(rendering: rendering, madeAt: tree.lastApplied, seal: seal)
        if let old = lookUpAndTouch(key) { entry.patches = patches(after: old, to: rendering) }
        insert(entry, as: key).forEach(served.release)
        return Found(rendering: rendering, zxid: tree.lastApplied, patches: entry.patches)
    }

    /// Nil if the state of this tag is not kept, or may have a value that was withdrawn since. A patch
    /// would confirm a guess of that value.
    package func patch(from tag: EntityTag?, to found: Found) -> DocumentPatch? {
        guard let patch = found.patches.first(where: { $0.base.tag == tag }) else { return nil }
        return patch.base.forgottenVersion == served.read { ForgottenValues.version(in: $0) }
            ? patch : nil
    }

    /// The rendering of a recent view of the served tree.
    package func rendering(_ key: Key, in view: DataTree) -> RenderedDocument? {
        if let entry = lookUpAndTouch(key),
            entry.madeAt <= view.lastApplied, let zxid = served.zxid(ifIntact: entry.seal),
            view.lastApplied <= zxid
        {
            return entry.rendering
        }
        return key.render(view)
    }

    private func lookUpAndTouch(_ key: Key) -> Entry? {
        state.withLock { state in
            guard let place = state.entries.index(forKey: key) else { return nil }
            state.uses += 1
            state.entries.values[place].usedAt = state.uses
            return state.entries.values[place]
        }
    }

    /// One document may use half of the budget for its earlier states.
    private func patches(after old: Entry, to new: RenderedDocument) -> [DocumentPatch] {
        guard new.survey.isWithinLimits else { return [] }
        var capacity = maxBytes / 2
        let bases = ([old.rendering] + old.patches.map(\.base)).filter {
            $0.tag != new.tag && $0.survey.isWithinLimits
        }
        return bases.prefix(Self.maxPatches).map { DocumentPatch(from: $0, to: new) }.filter {
            capacity -= $0.memoryBytes
            return capacity >= 0
        }
    }

    /// The newest rendering stays even if it alone exceeds the budget: its waiters need it.
    ///
    /// - Returns: The seals of the entries that were evicted.
    private func insert(_ entry: Entry, as key: Key) -> [SubtreeSeal] {
        state.withLock { state in
            var entry = entry
            var unused: [SubtreeSeal] = []
            func remove(_ key: Key) {
                guard let old = state.entries.removeValue(forKey: key) else { return }
                state.bytes -= old.bytes
                if old.seal !== entry.seal { unused.append(old.seal) }
            }
            remove(key)
            state.bytes += entry.bytes
            if state.bytes > maxBytes || state.entries.count >= Self.maxEntries {
                // A quarter is freed at once, so that sorting is rare. Earlier states go first.
                let byAge = state.entries.sorted { $0.value.usedAt < $1.value.usedAt }
                for (oldest, old) in byAge where state.bytes > maxBytes / 4 * 3 {
                    state.bytes -= old.patchBytes
                    state.entries[oldest]?.patches = []
                }
                while state.bytes > maxBytes / 4 * 3, let last = entry.patches.popLast() {
                    state.bytes -= last.memoryBytes
                }
                for (oldest, _) in byAge
                where state.bytes > maxBytes / 4 * 3
                    || state.entries.count > Self.maxEntries / 4 * 3
                {
                    remove(oldest)
                }
            }
            entry.usedAt = state.uses
            state.entries[key] = entry
            return unused
        }
    }
}

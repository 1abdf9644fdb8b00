import History
import Jute
import ZnodeTree

/// A deployment that writes a folder agrees that the keys which are missing there stay deleted. This finds
/// those keys. It gets the changes of the folders, the newest first.
struct DeletionWatch {
    /// The keys for which an agreement could still matter, by their folders.
    private var keys: [ZnodePath: Set<ZnodePath>]
    /// For each folder up to the top, the folders of keys at or below it.
    private var below: [ZnodePath: [ZnodePath]] = [:]
    /// The folders that were missing before the oldest change so far.
    private var missing: Set<ZnodePath>

    init(keys watched: some Sequence<ZnodePath>, below top: ZnodePath, in tree: DataTree) {
        keys = Dictionary(grouping: watched.filter { $0 != top }) { $0.parent ?? .root }
            .mapValues(Set.init)
        for folder in keys.keys {
            for above in sequence(first: folder, next: { $0 == top ? nil : $0.parent }) {
                below[above, default: []].append(folder)
            }
        }
        missing = Set(below.keys.filter { tree.find($0) == nil })
    }

    var folders: some Sequence<ZnodePath> { below.keys }

    func wantsChanges(of folder: ZnodePath) -> Bool {
        below[folder]?.contains { keys[$0]?.isEmpty == false } == true
    }

    mutating func stopWatching(_ key: ZnodePath) { keys[key.parent ?? .root]?.remove(key) }

    /// - Returns: The keys whose deletion this change agrees with, if they are missing.
    mutating func add(_ change: Change, by writer: Writer?) -> [ZnodePath] {
        guard let folders = below[change.path] else { return [] }
        defer {
            if change.kind == .created { missing.insert(change.path) }
            if change.kind == .deleted { missing.remove(change.path) }
        }
        guard writer == .deployment else { return [] }
        // A folder that exists has an agreement of its own.
        return folders.filter { folder in
            sequence(first: folder, next: \.parent).prefix { $0 != change.path }
                .allSatisfy(missing.contains)
        }.flatMap { keys[$0] ?? [] }
    }
}

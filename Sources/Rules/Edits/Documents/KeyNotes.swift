import APITypes
import Access
import JSON
package import Jute
import Replica
package import ZnodeTree

/// The types and real names of the keys in one state of the tree, and planned changes to them.
///
/// They are stored in the notes of folders, but **an entry belongs to its key**:
///
/// - A write of a key also writes its entry, and leaves the folder's other entries alone.
/// - A change of an entry also writes its key. So ACLs, watches, guards and the history apply.
///
/// - Source: docs/internals/history.md, "Notes".
package struct KeyNotes {
    typealias Entry = DocumentNote.Entry

    package let tree: DataTree
    private var stored: [ZnodePath: DocumentNote] = [:]
    private var planned: [ZnodePath: DocumentNote] = [:]
    /// The folders whose values a plan depends on, even if it does not change them.
    private var dependencies: Set<ZnodePath> = []

    package init(_ tree: DataTree) { self.tree = tree }

    /// Empty if the folder is missing, or has an ordinary value.
    mutating func storedNote(of folder: ZnodePath) -> DocumentNote {
        if let known = stored[folder] { return known }
        let note = tree.find(folder).flatMap(tree.note) ?? DocumentNote()
        stored[folder] = note
        return note
    }

    /// The entry after the planned changes.
    mutating func entry(of key: ZnodePath) -> Entry {
        guard let folder = key.parent else { return Entry() }
        return (planned[folder] ?? storedNote(of: folder))[Array(key.name)]
    }

    /// The part of a key's entry that counts for its present value.
    mutating func effectiveEntry(of key: ZnodePath) -> Entry {
        let text = tree.leafText(at: key)
        return entry(of: key).validated(for: text)
    }

    // MARK: Changes

    mutating func set(_ entry: Entry, of key: ZnodePath) {
        guard let folder = key.parent else { return }
        let note = storedNote(of: folder)
        planned[folder, default: note][Array(key.name)] = entry
    }

    /// Learns of a value that the caller writes itself.
    mutating func recordPlannedValue(_ value: [UInt8], at folder: ZnodePath) {
        let note = DocumentNote(value) ?? DocumentNote()
        if !note.isEmpty || !storedNote(of: folder).isEmpty { planned[folder] = note }
    }

    /// Plans the entry of a key that gets `text`, in a folder that the request does not name.
    mutating func planEntry(
        _ wanted: Entry, to key: ZnodePath, text: [UInt8]?, for client: Credentials
    )
        throws(Problem)
    {
        guard let folder = key.parent else { return }
        let needed = wanted.validated(for: text)
        // The guard of a key covers only the entry that counts for its present value.
        if needed != Entry(), tree.find(key) == nil || needed != effectiveEntry(of: key) {
            depend(on: folder)
        }
        guard entry(of: key).validated(for: text) != needed else { return }
        if let refusal = refusal(toNoteIn: folder, for: client) { throw refusal }
        set(wanted, of: key)
    }

    /// Forgets the entry of a key that is deleted, where that is possible and harmless. An entry without
    /// a key means nothing. But a folder whose note ends together with its last key would read as `""`.
    mutating func removeEntry(of key: ZnodePath, for client: Credentials) {
        guard let folder = key.parent, let znode = tree.find(folder),
            tree.firstChild(of: znode, besides: [Array(key.name)]) != nil,
            refusal(toNoteIn: folder, for: client) == nil
        else { return }
        set(Entry(), of: key)
    }

    /// In a document, a new path such as `example.org%2Ftier` stands for a name that no znode can have.
    /// The missing folders above it also lose the types of earlier keys.
    mutating func planNames(ofNew path: ZnodePath, for client: Credentials) {
        guard tree.find(path) == nil, tree.isInDocument(path) else { return }
        dependOnPlace(of: path)
        for key in Array(tree.missingAncestors(of: path)) + [path] {
            var wanted = key == path ? entry(of: key) : Entry(isEscaped: entry(of: key).isEscaped)
            if EscapedName.standsForKey(key.name) { wanted.isEscaped = true }
            guard wanted != entry(of: key), let folder = key.parent,
                refusal(toNoteIn: folder, for: client) == nil
            else { continue }
            set(wanted, of: key)
        }
    }

    /// The znode above a new key must not get a value meanwhile; see `PlanningContext.requireNoValue`.
    mutating func dependOnPlace(of key: ZnodePath) {
        guard let above = tree.nearestZnode(to: key), tree.holdsKeysOfDocument(above) else {
            return
        }
        depend(on: tree.path(of: above))
    }

    /// Whether a quota has room for a note that is not needed, besides `bytes` more.
    func hasRoomForNote(in folder: ZnodePath, besides bytes: Int = 0) -> Bool {
        guard let quota = tree.subtreeWithQuota(around: folder).flatMap(tree.quota),
            let limit = quota.limits.bytes
        else { return true }
        return quota.usage.bytes + Int64(bytes + 256) <= limit
    }

    mutating func depend(on folder: ZnodePath) { dependencies.insert(folder) }

    /// The checks that fail if one of the `written` folders has changed, or another one that the plan
    /// depends on. A leader checks only what the client may read.
    func guards(written: [ZnodePath], for client: Credentials) -> [TransactionStep] {
        let readable = dependencies.filter { tree.acl(of: $0).map(client.mayRead) == true }
        return readable.union(written).sorted().compactMap { folder in
            tree.stat(of: folder).map {
                TransactionStep(.check(path: folder, version: -1), .mzxid([$0.mzxid]))
            }
        }
    }

    func refusal(toNoteIn folder: ZnodePath, for client: Credentials) -> Problem? {
        let acl = tree.acl(of: folder) ?? ACL.open
        guard client.role(at: folder) >= .write, client.mayRead(acl),
            client.role == .admin || AccessPolicy.allows(.write, to: client.identities, by: acl)
        else {
            return Problem(
                .forbidden,
                "The type or name of the key is noted in this folder, which you may not write.",
                path: folder)
        }
        return DocumentNote(tree.value(at: folder)) == nil
            ? Problem(.hasOwnValue, path: folder) : nil
    }

    /// The new values of the folders.
    var values: [(folder: ZnodePath, data: [UInt8])] {
        planned.map { (folder: $0.key, data: $0.value.data) }.filter {
            $0.data != tree.value(at: $0.folder)
        }
        .sorted { $0.folder < $1.folder }
    }

    /// The existing keys that the planned entries would change. Each of them must be written too.
    mutating func affectedKeys() -> [ZnodePath] {
        var found: [ZnodePath] = []
        for (folder, new) in planned {
            let old = storedNote(of: folder)
            for name in new.differences(from: old) where ZnodePath.isValidName(name) {
                let key = folder.appending(name)
                let text = tree.leafText(at: key)
                if tree.hasNonEphemeral(key),
                    old[name].validated(for: text) != new[name].validated(for: text)
                {
                    found.append(key)
                }
            }
        }
        return found.sorted()
    }

    // MARK: For people

    /// The real name of a znode; nil if it is not escaped.
    package mutating func realName(of key: ZnodePath) -> String? {
        guard key.name.contains(EscapedName.percent), let folder = key.parent else { return nil }
        return planned[folder]?.key(of: Array(key.name))
            ?? storedNote(of: folder).key(of: Array(key.name))
    }

    /// Adds to the preview of a key its path with real names, and the change of its type.
    mutating func describe(_ key: ZnodePath, becoming shape: ZnodeShape, to json: inout JSONWriter)
    {
        json.previewLabel(of: key) { realName(of: $0) }
        guard shape != .missing, let stat = tree.stat(of: key), let folder = key.parent else {
            return
        }
        var (old, new) = ("object", "object")
        if let text = tree.leafText(at: key) {
            old = storedNote(of: folder)[Array(key.name)].typeName(
                of: text, isEmptied: stat.isOfEmptiedFolder)
        }
        if case .leaf(let text) = shape { new = entry(of: key).typeName(of: text) }
        json.previewTypes(old: old, new: new)
    }
}

extension DataTree {
    /// Empty for a missing znode.
    package func value(at path: ZnodePath) -> [UInt8] { (data(of: path) ?? nil) ?? [] }

    /// Nil for a folder, and for a missing znode. The entries of a lock make no folder.
    func leafText(at path: ZnodePath) -> [UInt8]? {
        find(path).map(hasKeys) == false ? value(at: path) : nil
    }

    /// Whether a quota at a path lets it have so many more znodes.
    func hasRoom(forZnodes count: Int, at path: ZnodePath) -> Bool {
        guard let quota = subtreeWithQuota(around: path).flatMap(quota),
            let limit = quota.limits.znodes
        else { return true }
        return Int64(quota.usage.count) + Int64(count) <= limit
    }

    /// Whether a path is below the top of a document. Its znode need not exist.
    func isInDocument(_ path: ZnodePath) -> Bool {
        path.parent.flatMap(nearestZnode).map(holdsKeysOfDocument) == true
    }

    /// Whether a znode exists, and is no ephemeral.
    func hasNonEphemeral(_ path: ZnodePath) -> Bool { find(path).map { !isEphemeral($0) } ?? false }

    func isEphemeral(_ znode: ZnodeID) -> Bool {
        if case .ephemeral = mode(of: znode) { true } else { false }
    }
}

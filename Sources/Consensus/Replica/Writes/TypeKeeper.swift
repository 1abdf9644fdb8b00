import JSON
package import Jute
import ZnodeTree

/// Why a write of a text would change the type of a key.
package struct TypeChange: Equatable, Sendable {
    package enum Cause: Equatable, Sendable {
        /// The text is no value of this type.
        case misfit(type: String)
        /// The key is a number, and the text is one such as `1.10`.
        case oddNumber
        case valueOfFolder
        case keyBelowValue
        /// The text must be noted as a string, but the folder cannot take the note.
        case noRoomForNote
    }

    package let key: ZnodePath
    package let cause: Cause

    package init(_ cause: Cause, of key: ZnodePath) { (self.cause, self.key) = (cause, key) }
}

/// Keeps the types of a document's keys in a request that has only texts. It adds the notes that these
/// need, or refuses the request. Each operation sees the earlier ones.
///
/// - Source: docs/reference/documents.md, "Types of text".
struct TypeKeeper {
    typealias Refusal = WriteOutcome.Refusal

    /// What the request has made of a znode so far.
    private struct Znode {
        var value: [UInt8]
        /// Nil for a new znode, which has its ACL from the client or from its parent.
        var stored: ZnodeID?
        var isEphemeral: Bool = false
        var holdsKeysOfDocument: Bool
        var isEmptied: Bool = false
        var isWritten: Bool = false
        /// The created keys, less the deleted ones.
        var addedKeys: Int32 = 0
    }

    private let tree: DataTree
    private let caller: Caller
    /// Nil for a missing znode.
    private var znodes: [ZnodePath: Znode?] = [:]
    private var notes: [ZnodePath: DocumentNote] = [:]
    private var changedNotes: Set<ZnodePath> = []

    init(_ tree: DataTree, for caller: Caller) { (self.tree, self.caller) = (tree, caller) }

    /// False for most writes, which then need no keeper: those of plain keys, and of ordinary texts.
    /// `isAlone` says that no other operation of the request can depend on this one.
    static func isNeeded(for operation: Operation, isAlone: Bool, in tree: borrowing DataTree)
        -> Bool
    {
        switch operation {
        case .setData(let path, let data, _):
            guard let znode = tree.find(path) else { return false }
            return isNeeded(toWrite: data ?? [], into: znode, in: tree)
        case .create(let create):
            guard let folder = create.path.parent.flatMap(tree.find) else { return false }
            let isOrdinary =
                isAlone && isOrdinary(create.data?.first)
                && !create.path.name.contains(EscapedName.percent)
            return isOrdinary ? tree.isValueOfDocument(folder) : tree.holdsKeysOfDocument(folder)
        default: return false
        }
    }

    static func isNeeded(toWrite data: [UInt8], into znode: ZnodeID, in tree: borrowing DataTree)
        -> Bool
    {
        let areOrdinary =
            isOrdinary(data.first) && tree.withData(of: znode) { isOrdinary($0?.first) }
        return !areOrdinary && tree.holdsKeysOfDocument(znode)
    }

    /// Whether a text with this first byte is a string, whatever a note says.
    private static func isOrdinary(_ first: UInt8?) -> Bool {
        first.map { !JSONParser.beginsLiteral($0) && $0 != UInt8(ascii: "{") } ?? false
    }

    /// The writes of the notes. Each fails if this node has not had the folder's newest value.
    var noteWrites: [Operation] {
        changedNotes.sorted().compactMap { path in
            guard let folder = znodes[path] ?? nil, let note = notes[path],
                // A folder that is written after it has lost its last key would read as `""`.
                !note.isEmpty || hasKeys(folder)
            else { return nil }
            let version = folder.isWritten ? nil : folder.stored.map { tree.stat(of: $0).version }
            return .setData(path: path, data: note.data, version: version ?? -1)
        }
    }

    mutating func check(_ operation: inout Operation) throws(Refusal) {
        switch operation {
        case .create(var create):
            try check(&create)
            operation = .create(create)
        case .setData(let path, let stated, let version):
            guard var key = znode(at: path) else { return }
            let text = try value(typing: stated ?? [], into: key, at: path)
            // An empty value keeps a folder's note.
            if !text.isEmpty || !hasKeys(key), text != key.value {
                notes[path] = nil
                changedNotes.remove(path)
            }
            (key.value, key.isWritten, key.isEmptied) = (text, true, false)
            znodes[path] = key
            operation = .setData(path: path, data: stated == nil ? nil : text, version: version)
        case .delete(let path, _):
            guard let parent = path.parent, var folder = znode(at: parent) else { return }
            (folder.addedKeys, folder.isEmptied) = (folder.addedKeys - 1, true)
            (znodes[parent], znodes[path], notes[path]) = (folder, .some(nil), nil)
        default: break
        }
    }

    private mutating func check(_ create: inout CreateOperation) throws(Refusal) {
        let path = create.path
        let isEphemeral = if case .ephemeral = create.mode { true } else { false }
        // The entries of locks are no keys. Their names are not complete yet.
        if isEphemeral, caller.mayWriteEntries { return }
        guard let parent = path.parent, var folder = znode(at: parent),
            create.mode.isSequential || znode(at: path) == nil
        else { return }
        let isChecked = folder.holdsKeysOfDocument && !folder.isEphemeral && allows(.create, folder)
        if isChecked, !caller.mayRetype, !hasKeys(folder), DocumentNote(folder.value) == nil {
            throw refusal(.keyBelowValue, of: parent)
        }
        folder.addedKeys += 1
        znodes[parent] = folder
        // The name of a sequential znode is not known yet, and an ephemeral is no lasting key.
        if create.mode.isSequential { return }
        if isChecked, !isEphemeral, let value = Document(typing: create.data ?? [], over: nil) {
            if create.data != nil { create.data = value.value }
            var entry = note(of: parent)?[Array(path.name)] ?? DocumentNote.Entry()
            entry.isEscaped = entry.isEscaped || EscapedName.standsForKey(path.name)
            if !record(value, entry, of: path), value.notedType != nil, !caller.mayRetype {
                throw refusal(.noRoomForNote, of: path)
            }
        }
        znodes[path] = Znode(
            value: create.data ?? [], isEphemeral: isEphemeral,
            holdsKeysOfDocument: folder.holdsKeysOfDocument, isWritten: true)
    }

    /// The text to store in an existing znode.
    private mutating func value(typing text: [UInt8], into key: Znode, at path: ZnodePath)
        throws(Refusal) -> [UInt8]
    {
        // The leader refuses a client that may not write, and tells it nothing about the type.
        guard let parent = path.parent, znode(at: parent)?.holdsKeysOfDocument == true,
            !key.isEphemeral, path.sequenceNumber == nil || isNamedByDocument(path),
            allows(.write, key)
        else { return text }
        if hasKeys(key) {
            let hasOwnValue = DocumentNote(key.value) == nil
            if hasOwnValue || DocumentNote(text) != nil { return text }
            guard caller.mayRetype else { throw refusal(.valueOfFolder, of: path) }
            guard !changedNotes.contains(path) else { throw Refusal(.hasNote) }
            return text
        }
        // No note can come between two literals of one type, so a counter's write does not parse it.
        let spelled = Document(asLiteral: key.value)
        if !caller.mayRetype, spelled.kind == .literal,
            Document(typing: text, over: spelled)?.value == text
        {
            return text
        }
        let entry = note(of: parent)?[Array(path.name)] ?? DocumentNote.Entry()
        let old = Document(leaf: key.value, entry, isEmptied: key.isEmptied)
        guard let new = Document(typing: text, over: caller.mayRetype ? nil : old) else {
            let isOdd = old.typeName == "number" && Document(asLiteralLine: text).isOddNumber
            throw refusal(isOdd ? .oddNumber : .misfit(type: old.typeName), of: path)
        }
        guard
            caller.mayRetype || old.typeName != "string" || text.isEmpty
                || DocumentNote(text) == nil
        else { throw refusal(.misfit(type: old.typeName), of: path) }
        guard record(new, entry, of: path) || text.isEmpty else {
            if new.notedType == nil { throw Refusal(.forbidden(.write, on: parent)) }
            guard caller.mayRetype else { throw refusal(.noRoomForNote, of: path) }
            return text
        }
        return new.value ?? []
    }

    /// Jobs are stored as they are sent, so none has an entry. A key that only looks like one may.
    private mutating func isNamedByDocument(_ key: ZnodePath) -> Bool {
        note(of: key.parent ?? .root).map { $0[Array(key.name)] != DocumentNote.Entry() } == true
    }

    /// Gives a key an entry with which it reads as `value`.
    ///
    /// - Returns: False if the folder cannot take it.
    private mutating func record(_ value: Document, _ entry: DocumentNote.Entry, of key: ZnodePath)
        -> Bool
    {
        var entry = entry
        if entry.validated(for: value.value).type != value.notedType {
            entry.type = value.notedType
        }
        let (name, parent) = (Array(key.name), key.parent ?? .root)
        if entry == note(of: parent)?[name] ?? DocumentNote.Entry() { return true }
        // A request for a lock expects only its own changes.
        guard notes[parent] != nil, let folder = znode(at: parent), allows(.write, folder),
            caller.subtrees?.contains(where: parent.isAtOrBelow) != false, !caller.mayWriteEntries
        else { return false }
        if changedNotes.insert(parent).inserted { dropEntriesWithoutKeys(of: parent, folder) }
        notes[parent]?[name] = entry
        return true
    }

    /// A deletion leaves the note alone, so it would grow for ever in a folder whose keys come and go.
    private mutating func dropEntriesWithoutKeys(of path: ZnodePath, _ folder: Znode) {
        guard let stored = folder.stored,
            let names = notes[path]?.differences(from: DocumentNote()),
            names.count > 2 * Int(tree.stat(of: stored).numChildren) + 64
        else { return }
        for name in names
        where ZnodePath.isValidName(name) && znode(at: path.appending(name)) == nil {
            notes[path]?[name] = DocumentNote.Entry()
        }
    }

    // MARK: The state so far

    private mutating func znode(at path: ZnodePath) -> Znode? {
        if let known = znodes[path] { return known }
        let found = tree.find(path).map { znode in
            Znode(
                value: tree.data(of: znode) ?? [], stored: znode,
                isEphemeral: tree.stat(of: znode).ephemeralOwner != .none,
                holdsKeysOfDocument: tree.holdsKeysOfDocument(znode),
                isEmptied: tree.stat(of: znode).isOfEmptiedFolder)
        }
        znodes[path] = .some(found)
        return found
    }

    /// Nil if the folder has a value of its own.
    private mutating func note(of path: ZnodePath) -> DocumentNote? {
        if notes[path] == nil { notes[path] = znode(at: path).flatMap { DocumentNote($0.value) } }
        return notes[path]
    }

    private func hasKeys(_ znode: Znode) -> Bool {
        guard let stored = znode.stored, tree.hasKeys(stored) else { return znode.addedKeys > 0 }
        return tree.stat(of: stored).numChildren + znode.addedKeys > 0
    }

    private func allows(_ permission: Permissions, _ znode: Znode) -> Bool {
        znode.stored.map {
            AccessPolicy.allows(permission, to: caller.identities, by: tree.acl(of: $0))
        } ?? true
    }

    private func refusal(_ cause: TypeChange.Cause, of key: ZnodePath) -> Refusal {
        Refusal(.changesType(TypeChange(cause, of: key)))
    }
}

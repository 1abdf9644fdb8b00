package import Jute

// The members of one row of a preview. A node writes them for a dry run, and `aviary history` for the past.
extension JSONWriter {
    /// Writes a znode's old and new value. A note is shown as the changes of its entries.
    package mutating func previewValues(of path: ZnodePath, old: [UInt8]?, new: [UInt8]?) {
        let oldNote = old.flatMap(DocumentNote.init)
        let newNote = new.flatMap(DocumentNote.init)
        member("path", path)
        member("old", documentValue: oldNote == nil ? old : [])
        member("new", documentValue: newNote == nil ? new : [])
        let before = oldNote ?? DocumentNote()
        let after = newNote ?? DocumentNote()
        guard before != after else { return }
        objects("notes", elements: after.differences(from: before)) { json, name in
            json.member("path", path.appending(name))
            json.member("old", before[name].text)
            json.member("new", after[name].text)
        }
    }

    /// Writes a path with real names, if it has an escaped one.
    package mutating func previewLabel(of key: ZnodePath, realName: (ZnodePath) -> String?) {
        guard key.bytes.contains(EscapedName.percent) else { return }
        let levels = sequence(first: key, next: { $0.parent }).prefix(100).reversed()
        guard levels.first == .root else { return }
        let label = levels.dropFirst().flatMap { level -> [UInt8] in
            [UInt8(ascii: "/")]
                + (realName(level).map { Self.quoted(Array($0.utf8)) } ?? Array(level.name))
        }
        if label != key.bytes { member("label", utf8: label) }
    }

    /// Writes two results of `DocumentNote.Entry.typeName`, if they differ.
    package mutating func previewTypes(old: String, new: String) {
        if old != new { member("types", [old, new]) }
    }
}

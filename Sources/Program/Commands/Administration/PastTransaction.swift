import AviaryKit
import JSON
import Jute

/// Turns the listed changes of one transaction into the rows that its dry run would have had.
struct PastTransaction {
    private struct Change {
        let path: ZnodePath
        let operation: String
        /// Nil if an ACL hides it.
        let event: JSONValue?
    }

    private var changes: [Change] = []
    /// The types and real names of keys are in the notes of their folders.
    private var notes: [ZnodePath: (before: DocumentNote, after: DocumentNote)] = [:]

    /// `lines` come from `/v1/history`, and `events` from `/v1/events` with both values.
    init(newestFirst lines: [JSONValue], events: [JSONValue]) {
        var unused = events
        for line in lines {
            let place = unused.lastIndex {
                $0["path"] == line["path"] && $0["type"] == line["type"]
            }
            let operation =
                ["created": "create", "deleted": "delete", "acl": "acl"][line[cell: "type"]]
                ?? "set"
            changes.append(
                Change(
                    path: ZnodePath(line["path"]?.string ?? "/"), operation: operation,
                    event: place.map { unused.remove(at: $0) }))
        }
        changes.reverse()
        for event in events where event[cell: "type"] != "acl" {
            recordNotes(
                ZnodePath(event["path"]?.string ?? "/"), before: event["previous"], after: event)
        }
    }

    var foldersWithUnknownNotes: [ZnodePath] {
        let keys = changes.flatMap { change in
            sequence(first: change.path, next: \.parent).filter {
                $0 == change.path || $0.name.contains(EscapedName.percent)
            }
        }
        return Set(keys.compactMap(\.parent)).subtracting(notes.keys).sorted()
    }

    mutating func recordNotes(_ folder: ZnodePath, before: JSONValue?, after: JSONValue?) {
        func note(in znode: JSONValue?) -> DocumentNote {
            znode?.znodeValue.flatMap(DocumentNote.init) ?? DocumentNote()
        }
        notes[folder] = (notes[folder]?.before ?? note(in: before), note(in: after))
    }

    func rows() throws(AviaryError) -> [JSONValue] {
        let listed = Set(changes.map(\.path))
        let text = JSONWriter.object { json in
            json.array("results") { json in
                for change in changes {
                    json.object { write(change, to: &$0) }
                    if let folder = change.path.parent, !listed.contains(folder) {
                        writeEntry(of: change.path, in: folder, to: &json)
                    }
                }
            }
        }
        do {
            return try JSONParser.parse(text)[all: "results"]
        } catch {
            throw AviaryError(.other, "the changes cannot be shown: \(error)")
        }
    }

    private func write(_ change: Change, to json: inout JSONWriter) {
        let old =
            ["set", "delete"].contains(change.operation)
            ? Self.value(of: change.event?["previous"], in: change) : nil
        let new =
            ["set", "create"].contains(change.operation)
            ? Self.value(of: change.event, in: change) : nil
        json.member("op", change.operation)
        json.previewValues(of: change.path, old: old, new: new)
        json.member("protected", change.event == nil || change.event?["protected"] == .bool(true))
        json.previewLabel(of: change.path) { key in
            let note = key.parent.flatMap { notes[$0] }
            return note?.after.key(of: Array(key.name)) ?? note?.before.key(of: Array(key.name))
        }
        guard let event = change.event, let old = event["previous"]?.znodeValue,
            let new = event.znodeValue,
            [event, event["previous"]].allSatisfy({ $0?["stat"]?["numChildren"]?.integer == 0 }),
            !changes.contains(where: { $0.path.parent == change.path }),
            let note = change.path.parent.flatMap({ notes[$0] })
        else { return }
        let name = Array(change.path.name)
        let wasEmptied = event["previous"]?["stat"]?.isOfEmptiedFolder == true
        json.previewTypes(
            old: note.before[name].typeName(of: old, isEmptied: wasEmptied),
            new: note.after[name].typeName(of: new))
    }

    /// Adds a row for one key's part of a note whose folder is not listed. It prints no line of its own.
    private func writeEntry(of key: ZnodePath, in folder: ZnodePath, to json: inout JSONWriter) {
        let name = Array(key.name)
        guard let note = notes[folder], note.before[name] != note.after[name] else { return }
        func part(of whole: DocumentNote) -> [UInt8] {
            var part = DocumentNote()
            part[name] = whole[name]
            return part.data
        }
        json.object { json in
            json.member("op", "set")
            json.previewValues(of: folder, old: part(of: note.before), new: part(of: note.after))
        }
    }

    private static func value(of znode: JSONValue?, in change: Change) -> [UInt8] {
        let lack =
            change.event == nil
            ? "(protected)" : znode?["forgotten"] == .bool(true) ? "(forgotten)" : "(too large)"
        return znode?.znodeValue ?? Array(lack.utf8)
    }
}

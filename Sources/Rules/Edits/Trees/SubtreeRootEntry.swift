package import APITypes
package import JSON
package import Jute
package import ZnodeTree

/// The entry of a subtree's top. Its note is outside the subtree, so an export has it in its first line.
package struct SubtreeRootEntry: Sendable {
    private var entry: DocumentNote.Entry = DocumentNote.Entry()
    /// Whether the source gives the root's type, and its escaped name. If it does not, as in an
    /// export of version 0.4, an import keeps the present type or name.
    private var statesType: Bool = false
    private var statesName: Bool = false

    package init() {}

    package init(_ entry: DocumentNote.Entry) {
        self.entry = entry
        statesType = true
        statesName = true
    }

    package init(_ path: ZnodePath, in tree: DataTree) {
        var notes = KeyNotes(tree)
        self.init(notes.entry(of: path))
    }

    /// Reads the first line of an export that is imported at `path`.
    package init(line: JSONObject, at path: ZnodePath) throws(Problem) {
        statesType = line["type"] != nil
        entry.type = line["type"]?.text.flatMap(DocumentNote.LeafType.init)
        guard !statesType || entry.type != nil || line["type"] == .text("plain") else {
            throw Problem(.badRequest, "type must be string, null, object or plain.")
        }
        statesName =
            EscapedName.key(of: Array(path.name)).map { line["key"] == .string($0) } ?? false
        entry.isEscaped = statesName && path.name.contains(EscapedName.percent)
    }

    /// Adds to the first line of an export what its path and text cannot say.
    package func write(_ path: ZnodePath, in tree: DataTree, to json: inout JSONWriter) {
        if entry.isEscaped, let key = EscapedName.key(of: Array(path.name)) {
            json.member("key", utf8: key)
        }
        guard statesType, let text = tree.leafText(at: path),
            text.isEmpty || JSONParser.isLiteral(text)
        else { return }
        json.member("type", entry.validated(for: text).type?.rawValue ?? "plain")
    }

    func replacing(_ present: DocumentNote.Entry) -> DocumentNote.Entry {
        .init(
            type: statesType ? entry.type : present.type,
            isEscaped: statesName ? entry.isEscaped : present.isEscaped)
    }
}

import JSON

/// Shows the children of a folder to people: with their real names and types, and without notes.
struct FolderView {
    private let note: DocumentNote

    /// `folder` is the znode, as a node sends it.
    init(_ folder: JSONValue?) { note = DocumentNote(folder?.znodeValue ?? []) ?? DocumentNote() }

    /// An escaped name follows in brackets, because commands need it.
    func name(of child: JSONValue) -> String { name(Array(child[cell: "name"].utf8)) }

    func name(_ bytes: [UInt8]) -> String {
        let name = String(decoding: bytes, as: UTF8.self)
        return note.key(of: bytes).map { "\(oneLine(Array($0.utf8))) (\(name))" } ?? name
    }

    func value(of child: JSONValue) -> String {
        guard let text = child.znodeValue, text.isEmpty || DocumentNote(text) == nil else {
            return ""
        }
        let isLeaf = child["stat"]?["numChildren"] == .integer(0)
        return
            switch note[Array(child[cell: "name"].utf8)].validated(for: isLeaf ? text : nil).type
        {
        case nil: oneLine(text)
        case .string: "\"\(oneLine(text))\""
        case .null: "null"
        case .object: "{}"
        }
    }
}

extension JSONValue {
    /// Whether the znode of this stat has lost a child since its value was written.
    var isOfEmptiedFolder: Bool {
        self[cell: "pzxid"] > self[cell: "mzxid"]
            || self["version"] == .integer(0) && self["cversion"] != .integer(0)
    }
}

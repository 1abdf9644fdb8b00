import JSON

extension JSONValue {
    /// A string or a number as a cell of a table; a dash for anything else.
    subscript(cell name: StaticString) -> String {
        self[name]?.string ?? self[name]?.integer.map(String.init) ?? "-"
    }

    /// The value of a znode or of an event; nil if there is none.
    var znodeValue: [UInt8]? {
        if case .string(let text)? = self["text"] { return text }
        if case .string(let digits)? = self["base64"] { return Base64.decode(digits) }
        return nil
    }

    /// The same for people and programs, to whom a note is an empty value.
    var ownValue: [UInt8]? { znodeValue.map { DocumentNote($0) == nil ? $0 : [] } }

    /// Whether a znode's value is neither empty nor a note.
    var hasOwnValue: Bool { ownValue?.isEmpty == false }

    /// The value as JSON, on one line.
    var encoded: [UInt8] {
        var json = JSONWriter()
        write(to: &json)
        return json.bytes
    }
}

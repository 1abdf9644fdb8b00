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

    /// The value as JSON, on one line.
    var encoded: [UInt8] {
        var json = JSONWriter()
        write(to: &json)
        return json.bytes
    }

    /// The recursion is safe, because the parser limits the depth.
    private func write(to json: inout JSONWriter) {
        switch self {
        case .null: json.null()
        case .bool(let value): value.write(to: &json)
        case .integer(let value): value.write(to: &json)
        case .number(let text): json.verbatim(Array(text.utf8))
        case .string(let utf8): json.string(utf8: utf8)
        case .array(let values): json.array { for value in values { value.write(to: &$0) } }
        case .object(let object):
            json.object { json in
                for member in object.members {
                    json.key(text: String(decoding: member.key, as: UTF8.self))
                    member.value.write(to: &json)
                }
            }
        }
    }
}

import AviaryKit
import JSON
import Text

/// JSON as people keep it in files: with comments, and with a comma after the last item.
enum JSONFile {
    /// Unless the format `isStated`, another program's export is refused.
    static func read(_ text: String, isStated: Bool = false) throws(AviaryError) -> ParsedSource {
        let strict = try strictJSON(Array(text.utf8))
        let export = ForeignExport(head: strict)
        if strict.first(where: { $0 > 0x20 }) == UInt8(ascii: "[") {
            throw AviaryError(
                .usage,
                export?.advice
                    ?? "it is a list, and a document is an object. A dump of `consul kv export` needs --format consul; `aviary set PATH @FILE` stores any file in one znode"
            )
        }
        var reading: ParsedSource
        var names = NameChanges()
        do {
            reading = ParsedSource(try Document(json: strict))
            names.check(try JSONParser.parseDocument(strict, maxMembers: 3 * Document.maxZnodes))
        } catch {
            throw AviaryError(.usage, "\(error)")
        }
        reading.remarks = names.remarks
        if isStated { return reading }
        if ["header", "kvs"].allSatisfy({ reading.document[Array($0.utf8)] != nil }) {
            throw AviaryError(
                .usage,
                "it looks like a dump of etcdctl; add --format etcd to read its keys, or --format json to store it as it is"
            )
        }
        if let export {
            throw AviaryError(.usage, export.advice + " With --format json, it is stored as it is.")
        }
        return reading
    }

    /// Replaces comments and last commas by blanks, so that errors keep their line and byte.
    private static func strictJSON(_ original: [UInt8]) throws(AviaryError) -> [UInt8] {
        var (text, index) = (original, 0)
        // The last two bytes that count.
        var (last, before): (Int?, Int?)
        while index < text.count {
            var end = index + 1
            if text[index] == UInt8(ascii: "/"), end < text.count, "/*".utf8.contains(text[end]) {
                let isBlock = text[end] == UInt8(ascii: "*")
                let close = text[(end + 1)...].firstRange(of: Array((isBlock ? "*/" : "\n").utf8))?
                    .upperBound
                guard close != nil || !isBlock else {
                    throw AviaryError(
                        .usage,
                        "line \(text[..<index].count { $0 == 0x0A } + 1): this comment has no end")
                }
                end = close ?? text.count
                for place in index..<end where text[place] != 0x0A { text[place] = 0x20 }
            } else if text[index] > 0x20 {
                if text[index] == UInt8(ascii: "\"") {
                    while end < text.count, text[end] != text[index] {
                        end += text[end] == UInt8(ascii: "\\") ? 2 : 1
                    }
                    end += 1
                } else if let last, let before, text[last] == UInt8(ascii: ","),
                    "]}".utf8.contains(text[index]), !"[{".utf8.contains(text[before])
                {
                    text[last] = 0x20
                }
                (last, before) = (index, last)
            }
            index = end
        }
        return text
    }
}

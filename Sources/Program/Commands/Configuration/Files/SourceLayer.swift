import AviaryKit
import JSON

/// The place of a source among those of one command.
enum SourceLayer {
    case only
    case base
    /// It overrides earlier sources, so it may have nothing but comments.
    case later
}

extension ParsedSource {
    /// Refuses overrides that probably do not do what their author wants. No message has a value.
    func check(overriding earlier: Document) throws(AviaryError) {
        let old = earlier.leafKeys()
        let new = document.leafKeys()
        let untouched = Set(old).subtracting(new)
        let added = Set(new).subtracting(old)
        let bySpelling = Dictionary(
            old.filter(untouched.contains).map { (Self.normalizedSpelling(of: $0), $0) }
        ) { first, _ in first }
        for key in new {
            let place = lines[key].map { "line \($0): " } ?? ""
            if added.contains(key), let twin = bySpelling[Self.normalizedSpelling(of: key)] {
                throw AviaryError(
                    .usage,
                    "\(place)\(Self.text(of: key)) does not override \(Self.text(of: twin)) of an earlier source; spell and nest it in the same way, or list both keys here"
                )
            }
            if emptyKeys.contains(key),
                key.reduce(earlier as Document?, { $0?[$1] })?.children.isEmpty == false
            {
                throw AviaryError(
                    .usage,
                    "\(place)the empty value would replace all earlier keys of \(Self.text(of: key)); write {} to keep them, or null if you mean that"
                )
            }
        }
    }

    /// The same for `db/host`, `db.host`, `Db:Host` and `DB__HOST`.
    private static func normalizedSpelling(of key: [[UInt8]]) -> String {
        String(decoding: key.joined().filter { !"._-:".utf8.contains($0) }, as: UTF8.self)
            .lowercased()
    }

    private static func text(of key: [[UInt8]]) -> String {
        key.map { oneLine($0) }.joined(separator: "/")
    }
}

extension Document {
    /// The keys without children, each as the names from the top.
    fileprivate func leafKeys(below top: [[UInt8]] = []) -> [[[UInt8]]] {
        children.flatMap { child -> [[[UInt8]]] in
            guard let folder = child.content, !folder.children.isEmpty else {
                return [top + [child.name]]
            }
            return folder.leafKeys(below: top + [child.name])
        }
    }
}

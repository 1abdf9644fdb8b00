package import JSON
package import Jute

/// An entity tag that Aviary sends, or that a client sends in a condition.
package struct EntityTag: Hashable, Sendable {
    /// The text between the quotes.
    package let opaque: [UInt8]
    var isWeak: Bool
    /// Follows `opaque` after an `@`, unless it is 0; see `named`.
    private var ensemble: UInt32 = 0

    package init(opaque: [UInt8], isWeak: Bool = false) {
        self.opaque = opaque
        self.isWeak = isWeak
    }

    /// A new ensemble repeats the zxids of the one before. So a tag that is made of zxids also names its
    /// ensemble; see `Lineage.nameInTags`.
    package func named(_ ensemble: UInt32) -> EntityTag {
        var tag = self
        tag.ensemble = ensemble
        return tag
    }

    /// The length of a tag without this ensemble's name. Another name stays, so that the tag matches nothing.
    fileprivate static func length(of text: UnsafeBufferPointer<UInt8>, in ensemble: UInt32) -> Int
    {
        let length = text.count - nameBytes
        guard ensemble != 0, length > 0, text[length] == UInt8(ascii: "@") else {
            return text.count
        }
        let name = UnsafeRawBufferPointer(text).loadUnaligned(
            fromByteOffset: length + 1, as: UInt64.self)
        return name.bigEndian == digits(of: ensemble) ? length : text.count
    }

    private static let nameBytes: Int = 9

    /// Eight hex digits, the first one in the highest byte.
    private static func digits(of ensemble: UInt32) -> UInt64 {
        var spread = UInt64(ensemble)
        spread = (spread | spread << 16) & 0x0000_FFFF_0000_FFFF
        spread = (spread | spread << 8) & 0x00FF_00FF_00FF_00FF
        spread = (spread | spread << 4) & 0x0F0F_0F0F_0F0F_0F0F
        let letters = (spread + 0x0606_0606_0606_0606) >> 4 & 0x0101_0101_0101_0101
        return spread + 0x3030_3030_3030_3030 + 39 * letters
    }

    /// The most bytes of `text`.
    package var maxBytes: Int { opaque.count + Self.nameBytes + 4 }

    /// The tag of a znode's plain bytes, and of the answer to a write: `"<mzxid>"`.
    package static func raw(mzxid: Zxid) -> EntityTag {
        build(prefix: nil, mzxid, aversion: nil)
    }

    /// The tag of a znode as JSON: `"<mzxid>.<pzxid>.<aversion>"`.
    package static func znode(mzxid: Zxid, pzxid: Zxid, aversion: Int32) -> EntityTag {
        build(prefix: nil, mzxid, pzxid, aversion: aversion)
    }

    /// The tag of a list of children: `"c<pzxid>.<mzxid>.<aversion>"`.
    package static func children(pzxid: Zxid, mzxid: Zxid, aversion: Int32) -> EntityTag {
        build(prefix: "c", pzxid, mzxid, aversion: aversion)
    }

    /// This tag of a list of children, for a page that also shows their stats or data.
    package func including(versions: UInt64) -> EntityTag {
        var longer = opaque + [UInt8(ascii: ".")]
        longer.append(hexadecimal: versions)
        return EntityTag(opaque: longer)
    }

    package static let neverMatches: String = """
        If-Match has no ETag of this ensemble and this kind of resource, so it can never match. If a \
        proxy changes ETags, use ?version= instead.
        """

    /// The tag of a znode that does not exist.
    package static let missing = EntityTag(opaque: [UInt8(ascii: "0")])

    /// The tag of a lock or an election: `"l<pzxid>.<hash of the values>"`.
    package static func contenders(pzxid: Zxid, values: UInt64) -> EntityTag {
        build(prefix: "l", pzxid, Zxid(rawValue: Int64(bitPattern: values)), aversion: nil)
    }

    /// The tag of an access control list: `"a<czxid>.<aversion>"`.
    package static func acl(czxid: Zxid, aversion: Int32) -> EntityTag {
        build(prefix: "a", czxid, aversion: aversion)
    }

    private static func build(
        prefix: Unicode.Scalar?, _ first: Zxid, _ second: Zxid? = nil, aversion: Int32?
    ) -> EntityTag {
        let opaque = [UInt8](reserving: 48) { text in
            if let prefix { text.put(bigEndian: UInt8(ascii: prefix)) }
            text.put(hexadecimal: UInt64(bitPattern: first.rawValue))
            if let second {
                text.put(".")
                text.put(hexadecimal: UInt64(bitPattern: second.rawValue))
            }
            if let aversion {
                text.put(".")
                text.put(decimal: Int64(aversion))
            }
        }
        return EntityTag(opaque: opaque)
    }

    /// The tag as it is written in a header field, with quotes.
    package var text: [UInt8] { [UInt8](reserving: maxBytes, write) }

    package func write(to text: inout ByteCursor) {
        if isWeak { text.put("W/") }
        text.put("\"")
        text.put(bytes: opaque)
        if ensemble != 0 {
            text.put("@")
            text.put(bigEndian: Self.digits(of: ensemble))
        }
        text.put("\"")
    }

    /// The mzxid, if this is the tag of a znode (as JSON or as plain bytes). Nil for any other tag.
    package var mzxid: Zxid? {
        let parts = opaque.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count == 1 || parts.count == 3, parts[0].count == 16 else { return nil }
        if parts.count == 3 {
            guard parts[1].count == 16, parts[1].allSatisfy({ hexValue($0) != nil }),
                Int32(String(decoding: parts[2], as: UTF8.self)) != nil
            else { return nil }
        }
        return Zxid(parsing: String(decoding: parts[0], as: UTF8.self))
    }

    /// The last transaction that this tag shows; nil if the tag does not tell, like that of a document or
    /// of a missing znode.
    package var newestZxid: Zxid? {
        let isOfChildren =
            opaque.first == UInt8(ascii: "c") && opaque.dropFirst(17).first == UInt8(ascii: ".")
        let plain = EntityTag(opaque: isOfChildren ? Array(opaque.dropFirst()) : opaque)
        guard let first = plain.mzxid else { return nil }
        let second = String(decoding: plain.opaque.dropFirst(17).prefix(16), as: UTF8.self)
        return max(first, Zxid(parsing: second) ?? first)
    }

    /// Whether this has the form of a document's tag with `values=exact`.
    package var isOfExactView: Bool { opaque.count == 34 && opaque.last == UInt8(ascii: "e") }

    /// Whether this is the tag of a znode's plain bytes.
    fileprivate var isRawForm: Bool { opaque.count == 16 && mzxid != nil }

    /// Whether a client's copy of a resource is still up to date. `self` is the tag of the copy,
    /// and `current` is the tag of the present state.
    ///
    /// Two tags of the same form match if they are equal. So a copy in JSON is out of date after a
    /// change of the children or of the ACL. If one tag is for the plain bytes and the other one is
    /// for JSON, they match if their mzxids are equal.
    package func weaklyMatches(_ current: EntityTag) -> Bool {
        opaque == current.opaque || isRawForm != current.isRawForm && mzxid == current.mzxid
    }

    package func stronglyMatches(_ current: EntityTag) -> Bool {
        !current.isWeak && opaque == current.opaque
    }
}

extension EntityTag: JSONWritable {
    package func write(to json: inout JSONWriter) { json.string(utf8: text) }
}

/// The value of `If-Match` or `If-None-Match`.
package enum EntityTagCondition: Equatable, Sendable {
    case any
    case tags([EntityTag])

    /// Parses the header fields of a condition.
    ///
    /// - Parameters:
    ///   - values: The values of all `If-Match` fields, or of all `If-None-Match` fields.
    ///   - ensemble: The name that this ensemble gives its tags; see `EntityTag.named`.
    /// - Returns: The condition; nil if `values` is empty.
    /// - Throws: `bad-request` if the value is neither `*` nor a list of entity tags. A malformed
    ///   condition is never ignored.
    @inline(__always) package static func parse(
        _ values: [ArraySlice<UInt8>], in ensemble: UInt32 = 0
    ) throws(Problem)
        -> EntityTagCondition?
    {
        values.isEmpty ? nil : try parseList(values, in: ensemble)
    }

    private static func parseList(_ values: [ArraySlice<UInt8>], in ensemble: UInt32)
        throws(Problem)
        -> EntityTagCondition
    {
        if values.count == 1,
            let tag = values[0].withUnsafeBufferPointer({ parseUnmodifiedTag($0, in: ensemble) })
        {
            return .tags([tag])
        }
        let text = Array(values.joined(separator: ",".utf8))
        if text.count == 1, text[0] == UInt8(ascii: "*") { return .any }
        var tags: [EntityTag] = []
        var index = 0
        while true {
            while index < text.count, [0x20, 0x09, UInt8(ascii: ",")].contains(text[index]) {
                index += 1
            }
            if index == text.count { break }
            let opaque = try parseTag(in: text, at: &index).opaque
            let length = opaque.withUnsafeBufferPointer { EntityTag.length(of: $0, in: ensemble) }
            tags.append(EntityTag(opaque: Array(opaque[..<length])))
            let rest = text[index...].drop { $0 == 0x20 || $0 == 0x09 }
            guard rest.isEmpty || rest.first == UInt8(ascii: ",") else { throw malformed }
        }
        guard !tags.isEmpty else { throw malformed }
        return .tags(tags)
    }

    /// One tag that no proxy has changed, as polls send it. Quotes, commas and dashes come before the dot.
    private static func parseUnmodifiedTag(_ text: UnsafeBufferPointer<UInt8>, in ensemble: UInt32)
        -> EntityTag?
    {
        guard text.count > 2, text.first == UInt8(ascii: "\""), text.last == text.first else {
            return nil
        }
        let named = UnsafeBufferPointer(rebasing: text.dropFirst().dropLast())
        let opaque = UnsafeBufferPointer(
            rebasing: named[..<EntityTag.length(of: named, in: ensemble)])
        return opaque.allSatisfy { UInt8(ascii: ".")...UInt8(ascii: "z") ~= $0 }
            ? EntityTag(opaque: Array(opaque)) : nil
    }

    private static let malformed = Problem(
        .badRequest, #"A condition must be * or a list of entity tags in quotes: "…", W/"…"."#)

    /// What proxies append to a tag when they compress an answer.
    private static let suffixes: [String] = ["-gzip", "-br", "-zstd", "-deflate"]

    /// Reads a tag as this node has sent it. A proxy that compresses makes it weak, or adds a suffix.
    /// It still names one exact state, so it stays good for `If-Match`.
    private static func parseTag(in text: [UInt8], at index: inout Int) throws(Problem) -> EntityTag
    {
        if text[index...].starts(with: "W/".utf8) { index += 2 }
        let quote = UInt8(ascii: "\"")
        guard index < text.count, text[index] == quote,
            let end = text[(index + 1)...].firstIndex(of: quote)
        else { throw malformed }
        var opaque = Array(text[(index + 1)..<end])
        guard opaque.allSatisfy({ $0 > 0x20 && $0 != 0x7F }) else { throw malformed }
        index = end + 1
        if let dash = opaque.lastIndex(of: UInt8(ascii: "-")),
            suffixes.contains(where: { opaque[dash...].elementsEqual($0.utf8) })
        {
            opaque.removeSubrange(dash...)
        }
        return EntityTag(opaque: opaque)
    }
}

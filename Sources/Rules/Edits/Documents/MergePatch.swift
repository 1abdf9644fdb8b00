import Glibc

/// Finds the merge patch (RFC 7396) between two renderings. It compares their texts, so numbers keep
/// their spelling.
///
/// It reads only what `RenderedDocument` writes: valid JSON of limited depth, with blanks only inside
/// strings and arrays.
struct MergePatch {
    private typealias Text = UnsafeBufferPointer<UInt8>

    private var patch: [UInt8] = []
    private let maxBytes: Int

    /// Nil if the patch would exceed `maxBytes`, or if a member becomes `null`, which a patch
    /// cannot say.
    static func between(_ old: [UInt8], and new: [UInt8], maxBytes: Int) -> [UInt8]? {
        var maker = MergePatch(maxBytes: maxBytes)
        let isPossible = old.withUnsafeBufferPointer { old in
            new.withUnsafeBufferPointer { maker.writeObject(from: old, to: $0) }
        }
        return isPossible && maker.patch.count < maxBytes ? maker.patch + [0x0A] : nil
    }

    private init(maxBytes: Int) { self.maxBytes = maxBytes }

    private mutating func writeObject(from old: Text?, to new: Text) -> Bool {
        let (before, after) = (Self.members(of: old), Self.members(of: new))
        // Most changes are in one place, so only the members between the equal ends need a table.
        let head = zip(before, after).prefix { $0 == $1 }.count
        let tail = zip(before[head...].reversed(), after[head...].reversed()).prefix { $0 == $1 }
            .count
        let replaced = before[head...].dropLast(tail)
        var unmatched = Dictionary(replaced.map { ($0.name, $0.value) }) { _, last in last }
        patch.append(UInt8(ascii: "{"))
        for member in after[head...].dropLast(tail) {
            let former = unmatched.removeValue(forKey: member.name)
            if former == member.value { continue }
            write(name: member.name)
            switch member.value.text[0] {
            case UInt8(ascii: "n"): return false
            case UInt8(ascii: "{"):
                guard writeObject(from: former?.text, to: member.value.text) else { return false }
            default: patch += member.value.text
            }
            if patch.count > maxBytes { return false }
        }
        for member in replaced where unmatched[member.name] != nil {
            write(name: member.name)
            patch += "null".utf8
        }
        patch.append(UInt8(ascii: "}"))
        return true
    }

    private mutating func write(name: Piece) {
        if patch.last != UInt8(ascii: "{") { patch.append(UInt8(ascii: ",")) }
        patch += name.text
        patch.append(UInt8(ascii: ":"))
    }

    // MARK: Reading a rendering

    /// A name or a value as JSON, compared by its bytes.
    private struct Piece: Hashable {
        let text: Text

        static func == (one: Piece, other: Piece) -> Bool {
            guard one.text.count == other.text.count, let left = one.text.baseAddress,
                let right = other.text.baseAddress
            else { return false }
            return memcmp(left, right, one.text.count) == 0
        }

        func hash(into hasher: inout Hasher) { hasher.combine(bytes: UnsafeRawBufferPointer(text)) }
    }

    private struct Member: Equatable {
        let name: Piece
        let value: Piece
    }

    /// Empty if the text is no object.
    private static func members(of text: Text?) -> [Member] {
        guard let text, text.first == UInt8(ascii: "{") else { return [] }
        var (found, index): ([Member], Int) = ([], 1)
        while index < text.count, text[index] == UInt8(ascii: "\"") {
            found.append(
                Member(
                    name: readPiece(of: text, at: &index), value: readPiece(of: text, at: &index)))
        }
        return found
    }

    /// Reads a name or a value, and skips the colon, comma or brace after it.
    private static func readPiece(of text: Text, at index: inout Int) -> Piece {
        var (end, depth) = (index, 0)
        scan: while end < text.count {
            switch Unicode.Scalar(text[end]) {
            case "\"":
                end += 1
                while end < text.count, text[end] != UInt8(ascii: "\"") {
                    end &+= text[end] == UInt8(ascii: "\\") ? 2 : 1
                }
            case "{", "[": depth += 1
            case "}" where depth == 0, "," where depth == 0, ":" where depth == 0: break scan
            case "}", "]": depth -= 1
            default: break
            }
            end += 1
        }
        defer { index = end + 1 }
        return Piece(text: Text(rebasing: text[index..<end]))
    }
}

import APITypes
import Basics
import Glibc
import Jute

/// A pattern for the path of a URL, with at most one parameter. A parameter named `{path}` matches
/// the rest of the URL's path, which can be empty. `{key}` matches a rest that is not empty. A
/// parameter with another name matches one segment.
struct RoutePattern: Sendable {
    enum Parameter: String {
        case path, id, zxid, code, name, key, member
        /// A name that may have any character, percent-encoded.
        case text
    }

    private let head: [UInt8]
    private let parameter: Parameter?
    private let tail: [UInt8]

    /// Without `kind`, the name of the parameter says how it is parsed.
    init(_ text: String, _ kind: Parameter? = nil) {
        let parts = text.split(omittingEmptySubsequences: false) { $0 == "{" || $0 == "}" }
        parameter = parts.count == 1 ? nil : kind ?? Parameter(rawValue: String(parts[1]))
        precondition(parts.count == 1 || (parts.count == 3 && parameter != nil), text)
        // The slash before `{path}` belongs to the parameter. So `/v1/znodes`, without this slash,
        // also matches `/v1/znodes/{path}`.
        head = Array(parts[0].utf8.dropLast(parameter == .path ? 1 : 0))
        tail = parts.count == 1 ? [] : Array(parts[2].utf8)
    }

    /// Compares the path of a URL with this pattern.
    ///
    /// - Returns: The parameter, which is empty if the pattern has none. Nil if the pattern does
    ///   not match.
    func match(_ address: UnsafeBufferPointer<UInt8>) -> Range<Int>? {
        guard address.count >= head.count, let start = address.baseAddress,
            memcmp(start, head, head.count) == 0
        else { return nil }
        let rest = address.dropFirst(head.count)
        let whole = head.count..<address.count
        let slash = UInt8(ascii: "/")
        switch parameter {
        case nil: return rest.isEmpty ? whole : nil
        case .path: return rest.first ?? slash == slash ? whole : nil
        case .key: return rest.isEmpty ? nil : whole
        default:
            let end = rest.firstIndex(of: slash) ?? rest.endIndex
            return end > rest.startIndex && rest[end...].elementsEqual(tail)
                ? rest.startIndex..<end : nil
        }
    }

    /// Parses a parameter that `match` has returned.
    ///
    /// - Throws: `bad-path`, `bad-session`, `bad-zxid`, `no-member`.
    func target(_ text: ArraySlice<UInt8>) throws(Problem) -> PathParameter {
        switch parameter {
        case nil: return .nothing
        case .path: return .path(try ZnodePath(percentEncoded: text))
        case .code, .name: return .name(String(ascii: text) ?? "")
        case .text:
            return .name(
                String(
                    decoding: PercentEncoding.decode(text, plusIsSpace: false) ?? [], as: UTF8.self)
            )
        case .key: return .key(PercentEncoding.decode(text, plusIsSpace: false) ?? [])
        case .id:
            guard let id = String(ascii: text).flatMap({ SessionID(parsing: $0) }) else {
                throw Problem(.badSession, "A session id is 16 hex digits.")
            }
            return .session(id)
        case .member:
            guard let id = String(ascii: text).flatMap({ Int(decimal: $0) }) else {
                throw Problem(.noMember)
            }
            return .member(PeerID(id))
        case .zxid:
            guard let zxid = String(ascii: text).flatMap({ Zxid(parsing: $0) }) else {
                throw Problem(.badZxid)
            }
            return .snapshot(zxid)
        }
    }
}

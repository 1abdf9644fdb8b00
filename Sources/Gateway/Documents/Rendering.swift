import JSON
import Jute
import Synchronization
import ZnodeTree

/// One state of a subtree as JSON. It is the same for all clients.
final class Rendering: Sendable {
    /// The parameter `values`.
    enum Values: String, CaseIterable { case text, json }

    let survey: SubtreeSurvey
    /// Empty if the subtree is too large.
    let body: [UInt8]
    /// A hash of the names and values. It does not depend on `Values`.
    let tag: EntityTag
    /// How long it takes to check the ACLs, in bytes of `ShortWork`.
    let accessWork: Int
    private let packed: Mutex<[UInt8]??> = Mutex(nil)

    /// Nil if the znode does not exist.
    init?(_ path: ZnodePath, in tree: DataTree, _ values: Values = .text) {
        guard let top = tree.find(path) else { return nil }
        let survey = SubtreeSurvey(path, in: tree, .document)
        func text(_ values: Values) -> [UInt8] {
            guard survey.isWithinLimits else { return [] }
            return JSONWriter.line(reserving: survey.bytes + 6 * survey.znodes + 16) {
                Self.writeMembers(of: top, in: tree, values, to: &$0)
            }
        }
        let plain = text(.text)
        tag = EntityTag(opaque: Array(("d" + Digest.sha256(plain).hexadecimal.prefix(32)).utf8))
        (self.survey, body) = (survey, values == .text ? plain : text(values))
        accessWork = survey.acls.reduce(0) { $0 + 128 * $1.count }
    }

    /// With the compressed form, which is smaller than the body.
    var memoryBytes: Int { 2 * body.count + accessWork + survey.path.bytes.count + 1_024 }

    var isPacked: Bool { packed.withLock { $0 != nil } }

    /// The body with gzip; nil if that is not shorter.
    var compressed: [UInt8]? {
        if let known = packed.withLock({ $0 }) { return known }
        let made = gzip(body)
        packed.withLock { $0 = .some(made) }
        return made
    }

    /// The survey has limited the depth of this recursion.
    private static func writeMembers(
        of znode: ZnodeID, in tree: DataTree, _ values: Values, to json: inout JSONWriter
    ) {
        if tree.stat(of: znode).dataLength > 0 {
            json.key(".")
            writeValue(of: znode, in: tree, values, to: &json)
        }
        tree.forEachOwnChild(of: znode) { child in
            tree.withName(of: child) { json.key(utf8: $0.assumingMemoryBound(to: UInt8.self)) }
            if tree.stat(of: child).numChildren > 0 {
                json.object { writeMembers(of: child, in: tree, values, to: &$0) }
            } else {
                writeValue(of: child, in: tree, values, to: &json)
            }
            return true
        }
    }

    private static func writeValue(
        of znode: ZnodeID, in tree: DataTree, _ values: Values, to json: inout JSONWriter
    ) {
        tree.withData(of: znode) { data in
            guard let data else { return json.string("") }
            if values == .json, case let text = Array(data), JSONParser.isLiteral(text) {
                return json.verbatim(text)
            }
            json.documentValue(data.assumingMemoryBound(to: UInt8.self))
        }
    }
}

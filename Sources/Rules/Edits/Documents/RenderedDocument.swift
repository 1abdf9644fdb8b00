package import APITypes
import Access
package import JSON
package import Jute
import Synchronization
import TLS
package import ZnodeTree

/// One state of a subtree as JSON. It is the same for all clients.
package final class RenderedDocument: Sendable {
    package let survey: SubtreeSurvey
    /// Empty if the subtree is too large.
    package let body: [UInt8]
    /// A hash of the names, values and types. It ends with `e` in the exact view, so that a write's
    /// `If-Match` tells in which view the client has read the document.
    package let tag: EntityTag
    /// How long it takes to check the ACLs, in bytes of `InlineWork`.
    package let accessWork: Int
    package let hasProtectedZnodes: Bool
    /// `ForgottenValues.version` of its tree.
    let forgottenVersion: Zxid
    private let packed: Mutex<[UInt8]??> = Mutex(nil)

    /// Nil if the znode does not exist.
    package init?(
        _ path: ZnodePath, in tree: DataTree, _ values: Document.Values = .exact,
        omitsParts: Bool = false
    ) {
        guard let top = tree.find(path) else { return nil }
        let survey = SubtreeSurvey(path, in: tree, .document, omitsParts: omitsParts)
        var hasTypes = false
        func text(_ values: Document.Values) -> [UInt8] {
            guard survey.isWithinLimits else { return [] }
            let writer = SubtreeWriter(tree: tree, values: values, omitsParts: omitsParts)
            defer { hasTypes = writer.hasTypes }
            return JSONWriter.line(reserving: survey.bytes + 6 * survey.znodes + 16) {
                writer.writeMembers(of: top, to: &$0)
            }
        }
        body = text(values)
        let hashed = values == .text && hasTypes ? text(.exact) : body
        let hash = bulkSHA256(hashed) ?? Digest.sha256(hashed).bytes
        let digits = hash.prefix(16).flatMap { [hexDigit($0 >> 4), hexDigit($0 & 15)] }
        let ending = values == .exact ? "e" : hasTypes ? "x" : ""
        tag = EntityTag(opaque: Array("d".utf8) + digits + ending.utf8)
        self.survey = survey
        forgottenVersion = ForgottenValues.version(in: tree)
        hasProtectedZnodes = survey.hasProtectedZnodes
        accessWork = survey.acls.reduce(0) { $0 + 128 * $1.count }
    }

    /// With the compressed form, which is smaller than the body.
    var memoryBytes: Int { 2 * body.count + accessWork + survey.path.bytes.count + 1_024 }

    package var isPacked: Bool { packed.withLock { $0 != nil } }

    /// The body with gzip; nil if that is not shorter.
    package var compressed: [UInt8]? {
        if let known = packed.withLock({ $0 }) { return known }
        let made = gzip(body)
        packed.withLock { $0 = .some(made) }
        return made
    }
}

extension EntityTag {
    /// The view in which a document may have this tag.
    var documentView: Document.Values { isOfExactView ? .exact : .text }
}

/// Writes znodes as JSON. A survey has limited the depth of the recursion.
///
/// It is a class, because its closures would copy a struct, with the tree, for each znode.
private final class SubtreeWriter {
    let tree: DataTree
    let values: Document.Values
    let omitsParts: Bool
    /// Whether some leaf has another type than its text says.
    var hasTypes: Bool = false

    init(tree: DataTree, values: Document.Values, omitsParts: Bool) {
        self.omitsParts = omitsParts
        self.tree = tree
        self.values = values
    }

    func writeMembers(of znode: ZnodeID, to json: inout JSONWriter) {
        let stored = tree.note(of: znode)
        if stored == nil, tree.stat(of: znode).dataLength > 0 {
            json.key(".")
            writeValue(of: znode, noted: nil, to: &json)
        }
        let note = stored?.hasKeys == true ? stored : nil
        let names = note.map { FolderNames(of: tree.path(of: znode), $0, in: tree) }
        tree.forEachKey(of: znode) { child in
            if omitsParts, tree.isProtectedPart(child) { return true }
            if let names {
                names.memberName(for: tree.name(of: child)).withUnsafeBufferPointer {
                    json.key(utf8: $0)
                }
            } else {
                tree.withName(of: child) { json.key(utf8: $0.assumingMemoryBound(to: UInt8.self)) }
            }
            if tree.hasKeys(child) {
                json.object { writeMembers(of: child, to: &$0) }
            } else {
                writeValue(of: child, noted: note?[tree.name(of: child)].type, to: &json)
            }
            return true
        }
    }

    private func writeValue(
        of znode: ZnodeID, noted: DocumentNote.LeafType?, to json: inout JSONWriter
    ) {
        let isNoted = tree.withData(of: znode) { stored in
            var data = stored ?? .init(start: nil, count: 0)
            var type = noted.flatMap { $0.fits(Array(data)) ? $0 : nil }
            if DocumentNote.mayBeNote(data), DocumentNote(Array(data)) != nil {
                (data, type) = (.init(start: nil, count: 0), .object)
            }
            if type == nil, data.isEmpty, tree.stat(of: znode).isOfEmptiedFolder { type = .object }
            switch values == .exact ? type : nil {
            case .null: json.null()
            case .object: json.object { _ in }
            case nil where data.isEmpty: json.string("")
            case nil
            where values == .exact && JSONParser.beginsLiteral(data[0])
                && JSONParser.isLiteral(Array(data)):
                json.verbatim(Array(data))
            case nil, .string: json.documentValue(data.assumingMemoryBound(to: UInt8.self))
            }
            return type != nil
        }
        if isNoted { hasTypes = true }
    }
}

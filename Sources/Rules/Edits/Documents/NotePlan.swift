import APITypes
import JSON
import Jute
import ZnodeTree

/// What a znode is after a write.
enum ZnodeShape: Equatable {
    case missing
    case leaf([UInt8])
    case folder
}

/// Decides the own value of one znode in a write of a document: an ordinary value, or a note about its
/// children.
///
/// - Source: docs/internals/history.md, "Notes".
struct NotePlan {
    /// The members that are znodes. Their content is nil if they must go.
    private(set) var children: [(znode: [UInt8], isEscaped: Bool, content: Document?)] = []
    /// The own value that the document states.
    private(set) var value: [UInt8]?
    private(set) var note: DocumentNote
    /// See `FolderNames.dependsOnAllNames`.
    private(set) var dependsOnAllNames: Bool = false
    /// Whether the member `.` becomes a new child, because it cannot be the znode's own value.
    private(set) var addsDotChild: Bool = false
    private let old: DocumentNote
    private let isTop: Bool
    private let path: ZnodePath

    /// `hasValue` says whether the znode is an object with an ordinary value of its own.
    init(
        wanted: Document, at path: ZnodePath, old: DocumentNote?, hasValue: Bool,
        change: DocumentChange, tree: DataTree
    )
        throws(Problem)
    {
        self.old = old ?? DocumentNote()
        note = old ?? DocumentNote()
        self.path = path
        value = wanted.value
        isTop = path == change.path
        guard wanted.isObject else { return }
        var names = FolderNames(
            of: path, note, in: tree, wanted: wanted.children.map(\.name) + [Document.ownName])
        dependsOnAllNames = names.dependsOnAllNames
        let needsNote = wanted.children.contains {
            $0.content != nil && !ZnodePath.isValidName($0.name)
        }
        // An own value would be in the way of a note, and without children it would come back as a leaf.
        let fitsExactly = old?.hasKeys != true && wanted.ownValueRoundTrips(isTop: isTop)
        let isDotChild =
            !hasValue
            && (!fitsExactly || needsNote || names.hasEscaped(Document.ownName))
        addsDotChild = isDotChild && value != nil && !names.hasEscaped(Document.ownName)
        if isDotChild { value = nil }
        if let value, Document(value, kind: wanted.kind).notedType != nil || value.isEmpty,
            wanted.kind != .null || change.storesNull
        {
            throw conflict
        }
        for member in isDotChild ? wanted.members : wanted.children {
            let znode = names.znodeName(for: member.name, of: wanted)
            children.append(
                (
                    znode, znode != member.name,
                    member.content ?? (change.storesNull ? Document([], kind: .null) : nil)
                ))
        }
    }

    /// Notes what a child has become. An entry of an untouched child stays if it means the same.
    mutating func record(
        _ znode: [UInt8], isEscaped: Bool, _ content: Document?, as shape: ZnodeShape,
        isTouched: Bool
    ) {
        var (present, wanted): (DocumentNote.LeafType?, DocumentNote.LeafType?)
        if case .leaf(let text) = shape {
            present = note[znode].type.flatMap { $0.fits(text) ? $0 : nil }
            wanted =
                content != nil
                ? (content?.isObject == true ? .object : content?.notedType) : present
            if wanted?.fits(text) == false { wanted = nil }
        }
        guard isTouched || wanted != present else { return }
        note[znode] = shape == .missing ? .init() : .init(type: wanted, isEscaped: isEscaped)
    }

    mutating func forget(_ znode: [UInt8]) { note[znode] = .init() }

    /// The value to store, if the znode's ordinary value is `own`.
    func data(own: [UInt8], hasChildren: Bool, isObject: Bool) throws(Problem) -> [UInt8] {
        guard own.isEmpty || DocumentNote(own) == nil else {
            throw Problem(
                .badRequest, #"A value like {"/note":{…}} is reserved for the notes of documents."#,
                path: path)
        }
        // Without children, the object would come back as a plain value.
        if isObject, !hasChildren, !own.isEmpty, !isTop { throw conflict }
        // A note can outlast children that were deleted in another way. It makes its znode an empty object.
        guard hasChildren else {
            return own.isEmpty && note == old && isObject ? note.data : own
        }
        guard own.isEmpty || !note.hasKeys else { throw conflict }
        return own.isEmpty ? note.data : own
    }

    /// The value of a document's top, if it is otherwise empty or a note.
    static func marked(_ data: [UInt8]) -> [UInt8] {
        guard var note = DocumentNote(data) else { preconditionFailure("the top has no own value") }
        note.isMarked = true
        return note.data
    }

    private var conflict: Problem { Problem(.hasOwnValue, path: path) }
}

extension Document {
    /// Whether a read would show the member `.` as it is, if it became the folder's own value.
    fileprivate func ownValueRoundTrips(isTop: Bool) -> Bool {
        guard let value, !value.isEmpty, Document(value, kind: kind).notedType == nil else {
            return false
        }
        return (isTop || !children.isEmpty)
            && children.allSatisfy { $0.content != nil && $0.content?.notedType == nil }
    }
}

extension Document {
    /// The size of all names and values.
    var sizeBytes: Int {
        children.reduce(value?.count ?? 0) { $0 + $1.name.count + ($1.content?.sizeBytes ?? 0) }
    }
}

package import Jute

/// The earlier values that an administrator has withdrawn.
///
/// A *mark* is a child of `/aviary/forgotten`, with a path as its value. It covers the values at and
/// below this path that were replaced or deleted before the mark was created. Marks are a part of the
/// tree, so they reach every member and every snapshot.
package struct ForgottenValues: Sendable {
    private var marks = SubtreeTable<Zxid>()
    /// Changes with each new mark.
    package private(set) var version = Zxid.zero

    package init() {}

    package init(in tree: DataTree) {
        guard let folder = tree.find(SystemPath.forgotten) else { return }
        version = tree.stat(of: folder).pzxid
        tree.forEachChild(of: folder) { mark in
            if let path = tree.data(of: mark) { marks[path[...]] = tree.stat(of: mark).czxid }
            return true
        }
    }

    /// The `version` of a tree's marks, without reading them.
    package static func version(in tree: borrowing DataTree) -> Zxid {
        tree.stat(of: SystemPath.forgotten)?.pzxid ?? .zero
    }

    /// Whether a mark at or above a path is later than a transaction.
    package func covers(_ path: ZnodePath, at zxid: Zxid) -> Bool {
        guard zxid < version else { return false }
        var isCovered = false
        marks.forEach(around: path.bytes[...]) { isCovered = isCovered || zxid < $1 }
        return isCovered
    }

    /// Whether the value is forgotten that a change has replaced or deleted. An empty value is no
    /// secret.
    package func hasValue(replacedBy change: Change, at zxid: Zxid) -> Bool {
        change.replaced.data?.isEmpty == false && covers(change.path, at: zxid)
    }

    /// The transaction that writes a mark, or renews it.
    package static func operations(toForget path: ZnodePath, in tree: DataTree) -> [Operation] {
        let mark = SystemPath.forgotten.appending(Digest.sha256(path.bytes).hexadecimal.utf8)
        func create(_ path: ZnodePath, _ data: [UInt8]) -> Operation {
            .create(CreateOperation(path: path, data: data, acl: [ACL([], .anyone)]))
        }
        return (tree.find(SystemPath.forgotten) == nil ? [create(SystemPath.forgotten, [])] : [])
            + (tree.find(mark) == nil ? [] : [.delete(path: mark, version: -1)])
            + [create(mark, path.bytes)]
    }
}

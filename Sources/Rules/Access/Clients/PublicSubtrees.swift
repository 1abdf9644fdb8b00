package import APITypes
import JSON
package import Jute
import ZnodeTree

/// The subtrees whose present values anybody may read.
///
/// - Source: docs/internals/trust.md, "Anonymous clients".
package struct PublicSubtrees: Equatable, Sendable {
    /// For each top, the last transaction before it became public.
    private var starts: [ZnodePath: Zxid] = [:]

    package init() {}

    private static let maxCount: Int = 100

    package var paths: [ZnodePath] { starts.keys.sorted() }
    package var isEmpty: Bool { starts.isEmpty }

    /// The transaction after which the changes of a znode are public; nil if they are not.
    package func publicationZxid(of path: ZnodePath) -> Zxid? {
        starts.lazy.filter { path.isAtOrBelow($0.key) }.map(\.value).min()
    }

    package mutating func publish(_ path: ZnodePath, after zxid: Zxid) throws(Problem) {
        guard path != .root, !SystemPath.isHidden(path, from: .root) else {
            throw Problem(
                .badPath, "The root and the system's znodes cannot be public.", path: path)
        }
        guard starts[path] == nil else { return }
        guard starts.count < Self.maxCount else {
            throw Problem(.tooLarge, "At most \(Self.maxCount) subtrees can be public.")
        }
        starts[path] = zxid
    }

    /// Afterwards, nothing at or below the path is public.
    package mutating func unpublish(_ path: ZnodePath) throws(Problem) {
        if let above = paths.first(where: { $0 != path && path.isAtOrBelow($0) }) {
            throw Problem(
                .badPath, "It would stay public as a part of \(above). Withdraw that subtree.",
                path: path)
        }
        let rest = starts.filter { !$0.key.isAtOrBelow(path) }
        guard rest.count < starts.count else {
            throw Problem(.noName, "This subtree is not public.", path: path)
        }
        starts = rest
    }

    /// When exactly this subtree became public.
    func start(of top: ZnodePath) -> Zxid? { starts[top] }

    mutating func withdraw(where isWithdrawn: (_ top: ZnodePath, _ start: Zxid) -> Bool) {
        starts = starts.filter { !isWithdrawn($0.key, $0.value) }
    }

    func write(to json: inout JSONWriter) {
        json.objects("public", elements: paths) { json, path in
            json.member("path", path)
            json.member("after", starts[path])
        }
    }
}

extension PublicSubtrees {
    init(_ json: JSONValue) {
        for entry in json[all: "public"] {
            guard case .string(let path)? = entry["path"] else { continue }
            starts[ZnodePath(bytes: path)] = entry["after"]?.text.flatMap { Zxid(parsing: $0) }
        }
    }
}

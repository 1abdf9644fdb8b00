package import APITypes
package import Jute
package import Node
package import Routes
import ZnodeTree

/// Which events a client wants.
package struct EventFilter: Sendable {
    package let paths: Set<ZnodePath>
    /// The elements of `paths` if there are at most 8, otherwise empty; for `mayMatch`.
    private let fewPaths: [ZnodePath]
    private let subtrees: SubtreeTable<Void>
    let scope: Interest.Scope
    let kinds: Interest.Kinds
    package let includesValue: Bool
    package let includesPrevious: Bool
    package let includesAuthor: Bool

    private static let maxPaths = 1_000

    /// Reads the filter from the parameters of a request.
    ///
    /// - Throws: `bad-parameter`, `bad-path`.
    package init(_ query: Query) throws(Problem) {
        let texts = try query.texts("path")
        guard (1...EventFilter.maxPaths).contains(texts.count) else {
            throw Problem(
                .badParameter,
                "The query must have 1 to \(EventFilter.maxPaths) path parameters.")
        }
        paths = Set(
            try texts.map { text throws(Problem) in
                try ZnodePath.parseAllowingTrailingSlash(Array(text.utf8))
            })
        fewPaths = paths.count <= 8 ? Array(paths) : []
        scope = try query.choice("scope", Interest.Scope.self) ?? .node
        var subtrees = SubtreeTable<Void>()
        if scope == .subtree {
            for path in paths { subtrees[path.bytes[...]] = () }
        }
        self.subtrees = subtrees
        kinds = try EventFilter.parseKinds(query.text("types"), scope)
        let parts =
            try query.text("include")?.split(separator: ",", omittingEmptySubsequences: false) ?? []
        guard parts.allSatisfy({ ["value", "previous", "author"].contains($0) }) else {
            throw Problem(
                .badParameter, "The parameter include can only list value, previous and author.")
        }
        includesValue = parts.contains("value")
        includesPrevious = parts.contains("previous")
        includesAuthor = parts.contains("author")
    }

    private static func parseKinds(
        _ text: String?, _ scope: Interest.Scope
    ) throws(Problem) -> Interest.Kinds {
        guard let text else {
            return scope == .node ? .all : .all.subtracting(.childrenChanged)
        }
        var kinds: Interest.Kinds = []
        for name in text.split(separator: ",", omittingEmptySubsequences: false) {
            guard let kind = EventKind(rawValue: String(name)) else {
                let list = EventKind.allCases.map(\.rawValue).joined(separator: ", ")
                throw Problem(.badParameter, "The parameter types can only list \(list).")
            }
            kinds.insert(kind.kinds)
        }
        return kinds
    }

    /// The changes that a request with this filter waits for.
    package var interests: [Interest] {
        paths.sorted().map { Interest($0, scope: scope, kinds: kinds) }
    }

    /// A fast check before `matches`. If this check returns false, the client wants no event of
    /// this change. The speed matters when one transaction deletes thousands of znodes, and each
    /// znode has its own waiting client.
    package func mayMatch(changeOf path: ZnodePath) -> Bool {
        fewPaths.isEmpty || fewPaths.contains { path.isAtOrBelow($0) }
    }

    package func matches(_ kind: EventKind, at path: ZnodePath) -> Bool {
        guard kinds.contains(kind.kinds) else { return false }
        switch scope {
        case .node:
            return paths.contains(path)
        case .children:
            guard let parent = path.parent else { return false }
            return paths.contains(parent) && !SystemPath.isHidden(path, from: parent)
        case .subtree:
            var isMatch = false
            subtrees.forEach(around: path.bytes[...]) { top, _ in
                let top = top.isEmpty ? ZnodePath.root : ZnodePath(bytes: Array(top))
                isMatch = isMatch || !SystemPath.isHidden(path, from: top)
            }
            return isMatch
        }
    }
}

import Basics
package import Jute

// A request can name a path with a hundred thousand levels. So nothing looks at one level after the
// other, and nothing keeps the paths of all levels.
extension DataTree {
    /// The ancestors that do not exist, top down.
    package func missingAncestors(of path: ZnodePath) -> Slice<ZnodePath.Ancestors> {
        let all = path.ancestors
        return all[all.partitionIndex { find($0) == nil }...]
    }

    /// The znode at a path, or else its deepest ancestor that exists.
    package func nearestZnode(to path: ZnodePath) -> ZnodeID? {
        if let near = find(path) ?? path.parent.flatMap(find) { return near }
        return missingAncestors(of: path).first?.parent.flatMap(find)
    }
}

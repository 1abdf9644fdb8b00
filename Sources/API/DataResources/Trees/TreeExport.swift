import Edits
import HTTPServer
import JSON
import Jute
import Pipeline
import ZnodeTree

/// Writes a subtree as JSON lines, parents before their children. The next piece of text is made
/// only when the client has received the previous one.
///
/// An export keeps one piece of text and a copy of the tree in memory. The copy shares its memory
/// with the served tree, except for the parts that have changed since the export began.
struct TreeExport: Sendable {
    let tree: DataTree
    /// The top of the subtree.
    let path: ZnodePath
    var top: SubtreeRootEntry = SubtreeRootEntry()
    /// How many levels below the top are written.
    let depth: Int
    /// The znodes to write, with their ancestors; nil for all.
    var only: Set<ZnodeID>?
    /// The znodes that are not written yet. The next one is at the end.
    var pending: [(znode: ZnodeID, depth: Int)]

    /// The next piece of text; empty at the end.
    mutating func next() -> [UInt8] {
        var piece: [UInt8] = []
        while piece.count < HTTPBodyStream.pieceBytes, let next = pending.popLast() {
            // The first line, for the top, also contains the number of lines.
            piece += line(next.znode, count: next.depth == 0 ? count(from: next) : nil)
            piece.append(UInt8(ascii: "\n"))
            pending += children(of: next)
        }
        return piece
    }

    private func count(from top: (znode: ZnodeID, depth: Int)) -> Int {
        var (pending, count) = ([top], 0)
        while let next = pending.popLast() {
            count += 1
            pending += children(of: next)
        }
        return count
    }

    /// The children of a znode, in reverse order, because `pending` is read from its end.
    private func children(
        of parent: (znode: ZnodeID, depth: Int)
    ) -> [(znode: ZnodeID, depth: Int)] {
        guard parent.depth < depth else { return [] }
        var children: [(znode: ZnodeID, depth: Int)] = []
        tree.forEachChild(of: parent.znode) { child in
            let isHidden =
                parent.depth == 0 && path.isRoot
                && SystemPath.isHidden(tree.path(of: child), from: path)
            if !isHidden, only?.contains(child) != false {
                children.append((child, parent.depth + 1))
            }
            return true
        }
        return children.reversed()
    }

    private func line(_ znode: ZnodeID, count: Int?) -> [UInt8] {
        JSONWriter.object { json in
            let below = tree.path(of: znode).bytes.dropFirst(path.isRoot ? 0 : path.bytes.count)
            json.member("path", utf8: below.isEmpty ? ZnodePath.root.bytes : Array(below))
            if let data = tree.data(of: znode) {
                data.withUnsafeBufferPointer { json.textOrBase64($0) }
            } else {
                json.member("text", String?.none)
            }
            let state = ZnodeState(znode, in: tree)
            json.member("mode", state.modeName)
            json.member("ttlMs", ifPresent: state.ttl)
            json.member("acl", tree.acl(of: znode))
            json.member("counter", ifPresent: tree.counterToKeep(of: znode))
            json.member("znodes", ifPresent: count)
            if count != nil { top.write(path, in: tree, to: &json) }
        }
    }
}

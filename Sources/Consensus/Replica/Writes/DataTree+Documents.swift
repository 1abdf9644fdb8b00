import JSON
import Jute
package import ZnodeTree

extension DataTree {
    /// Whether the children of a znode are keys of a document: it or an ancestor is marked as a top.
    package func holdsKeysOfDocument(_ znode: ZnodeID) -> Bool {
        sequence(first: znode, next: parent).contains(where: isTopOfDocument)
    }

    package func isTopOfDocument(_ znode: ZnodeID) -> Bool {
        withData(of: znode) { $0.map(DocumentNote.hasMark) ?? false }
    }

    /// Whether a znode is a value in a document, which a child would turn into a folder.
    package func isValueOfDocument(_ znode: ZnodeID) -> Bool {
        stat(of: znode).dataLength > 0 && !hasKeys(znode)
            && withData(of: znode) { $0.map(DocumentNote.isNote) } == false
            && holdsKeysOfDocument(znode)
    }
}

package import Jute

/// Lists the ephemerals of many sessions, up to a total size. The tree stores the name of a parent
/// only once, so all paths together can be far larger than the tree.
package struct EphemeralListing {
    private let tree: DataTree
    private var bytesLeft = 16 << 20

    package init(of tree: DataTree) {
        self.tree = tree
    }

    /// Nil if the paths do not fit any more. A few short paths always fit, so that sessions with
    /// long paths cannot hide the others.
    package mutating func paths(of session: SessionID) -> [ZnodePath]? {
        let bytes = tree.ephemeralPathBytes(of: session)
        guard bytes <= max(bytesLeft, 256) else { return nil }
        bytesLeft -= bytes
        return tree.ephemerals(of: session)
    }
}

package import Jute

/// Why a snapshot cannot be loaded.
package enum SnapshotError: Error, Equatable, Sendable {
    /// A field that cannot be read.
    case malformed(JuteError)
    /// The first znode is not the root.
    case noRoot
    /// The parent does not come before the znode, or the path is not valid.
    case badPath(ZnodePath)
    /// The path comes twice.
    case repeatedPath(ZnodePath)
    /// A child of an ephemeral.
    case ephemeralParent(ZnodePath)
    /// The bytes ended too early.
    case incomplete
    /// The loader got more bytes after an error or after the end of the snapshot.
    case notExpectingMore
}

extension SnapshotError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .malformed(let error): "a field of its body cannot be read (\(error))"
        case .noRoot: "its first znode is not the root"
        case .badPath(let path): "there is no parent before \(path)"
        case .repeatedPath(let path): "\(path) comes twice"
        case .ephemeralParent(let path): "\(path) is a child of an ephemeral"
        case .incomplete: "it ends too early"
        case .notExpectingMore: "it has further bytes after its end"
        }
    }
}

/// Loads a snapshot that `SnapshotSerializer` or ZooKeeper has written, from pieces of any size.
///
/// It does both steps on the caller's thread, as is needed for a leader's state. `TreeReader` in
/// `Storage` reads files with two threads.
///
/// - Source: docs/internals/zookeeper/files.md, "Snapshots", parts 2 to 4.
package struct SnapshotLoader: Sendable {
    package enum Progress: Equatable, Sendable {
        case needsMore
        /// The snapshot is complete. The last `unused` bytes of the piece do not belong to it.
        case complete(unused: Int)
    }

    private var decoder: SnapshotDecoder
    private var builder: TreeBuilder

    package init(options: DataTree.Options = DataTree.Options()) {
        decoder = SnapshotDecoder(options: options)
        builder = TreeBuilder(options: options)
    }

    @export(interface)
    package mutating func consume(_ bytes: [UInt8]) throws(SnapshotError) -> Progress {
        try bytes.span.withUnsafeBytes { bytes throws(SnapshotError) in try self.consume(bytes) }
    }

    /// Reads the next piece.
    ///
    /// - Parameter piece: The bytes after the previous piece.
    /// - Returns: Whether the snapshot is complete, and how many bytes follow it.
    /// - Throws: An error if the snapshot is not valid. After an error, the loader must not be used
    ///   any more.
    @export(interface)
    package mutating func consume(
        _ piece: UnsafeRawBufferPointer
    ) throws(SnapshotError) -> Progress {
        try builder.add(decoder.decode(piece))
    }

    /// The tree, after `consume` has returned `complete`; see `TreeBuilder.finish`.
    @export(interface)
    package consuming func finish(lastApplied: Zxid) throws(SnapshotError) -> DataTree {
        try builder.finish(lastApplied: lastApplied)
    }
}

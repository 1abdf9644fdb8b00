import Jute
package import ZnodeTree

extension SnapshotWriter {
    /// Writes a tree as the whole body of the snapshot.
    ///
    /// - Throws: `.disk`.
    package mutating func append(_ tree: DataTree) throws(StorageError) {
        var serializer = SnapshotSerializer(view: tree)
        while let chunk = serializer.next() { try append(chunk) }
    }
}

extension SnapshotStore {
    /// Writes a tree as the snapshot of its last transaction. Durable on return.
    ///
    /// - Throws: `.disk`.
    @discardableResult
    package func write(_ tree: DataTree) throws(StorageError) -> SnapshotName {
        var writer = try begin(tree.lastApplied)
        try writer.append(tree)
        return try writer.finish(
            digest: SnapshotDigest(zxid: tree.lastApplied, digest: tree.digest))
    }
}

/// Reads the body of a snapshot into a tree, on two cores: another thread decodes each piece while
/// the caller's thread adds the previous one to the tree.
struct TreeReader {
    private let name: SnapshotName
    private var decoder: SnapshotDecoder
    private var builder: TreeBuilder?
    /// The previous piece, which is not in the tree yet.
    private var decoded: SnapshotBatch?
    /// Nil until the body has been read to its end.
    private(set) var tree: DataTree?

    init(_ name: SnapshotName, _ options: DataTree.Options = DataTree.Options()) {
        self.name = name
        decoder = SnapshotDecoder(options: options)
        builder = TreeBuilder(options: options)
    }

    /// Reads the next bytes. Returns nil if more bytes are needed. At the end of the body, returns
    /// how many of the given bytes belong to the body.
    mutating func consume(_ bytes: UnsafeRawBufferPointer) throws -> Int? {
        let batch = try decode(bytes)
        guard batch.isLast, case .complete(let unused)? = try builder?.add(batch) else {
            decoded = batch
            return nil
        }
        tree = try builder.take()?.finish(lastApplied: name.zxid)
        return bytes.count - unused
    }

    /// Decodes a piece, and meanwhile adds the previous one to the tree.
    private mutating func decode(_ bytes: UnsafeRawBufferPointer) throws -> SnapshotBatch {
        guard let previous = decoded.take() else { return decoder.decode(bytes) }
        // The bytes stay valid, because this method waits for the other thread even after an error.
        nonisolated(unsafe) let bytes = bytes
        let decoding = BackgroundTask { [decoder] in
            var decoder = decoder
            let batch = decoder.decode(bytes)
            return (decoder, batch)
        }
        let added = Result { try builder?.add(previous) }
        let batch: SnapshotBatch
        (decoder, batch) = decoding.wait()
        _ = try added.get()
        return batch
    }
}

extension DataDirectory {
    /// Reads the newest intact snapshot into a tree. Passes all later transactions from the log to
    /// `record`.
    ///
    /// - Parameters:
    ///   - options: The options of the tree.
    ///   - record: Called for each transaction after the snapshot, in order.
    /// - Returns: The tree of the snapshot, or an empty tree if there is no snapshot; and the state
    ///   of the disk.
    /// - Throws: The errors of `recover`.
    package func recoverTree(
        _ options: DataTree.Options = DataTree.Options(),
        record: (LoggedRecord) throws(StorageError) -> Void
    ) throws(StorageError) -> (tree: DataTree, state: RecoveredState) {
        var reader: TreeReader?
        let state = try recover(
            beginSnapshot: { name in
                reader = name.map { TreeReader($0, options) }
            },
            body: { bytes in try reader?.consume(bytes) }, record: record)
        return (reader?.tree ?? DataTree(options: options), state)
    }

    /// The newest state. It has all transactions of the log, even if some are perhaps not
    /// committed.
    ///
    /// - Parameter skippingDamage: Whether to return the newest state that can still be read.
    /// - Returns: The state.
    /// - Throws: `.damagedLog` if the log cannot be read to its end, and the errors of `recover`.
    package func newestTree(skippingDamage: Bool = false) throws(StorageError) -> DataTree {
        var reader: TreeReader?
        var tree = DataTree()
        let state = try recover(
            beginSnapshot: { name in
                reader = name.map { TreeReader($0) }
            },
            body: { bytes in try reader?.consume(bytes) },
            record: { record throws(StorageError) in
                if let loaded = reader.take()?.tree { tree = loaded }
                _ = tree.apply(try record.transaction())
            })
        if !skippingDamage, let damage = state.damage.first { throw damage }
        return reader?.tree ?? tree
    }
}

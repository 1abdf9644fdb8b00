/// How much of the missing history a node may store. It is fixed when the first piece arrives.
package struct FetchBudget: Equatable, Sendable {
    /// The node needs this much free space for its log.
    package let minFreeBytes: Int
    /// What the retention leaves for fetched files, beside the node's own.
    package let maxBytes: Int
    /// A fetched file ends with the first piece that makes it this large, and that ends with a whole
    /// transaction.
    package let fileBytes: Int
    private let retentionBytes: Int

    /// - Parameters:
    ///   - freeBytes: The free space of the disk.
    ///   - retentionBytes: How large the whole history may be.
    ///   - ownBytes: The size of the history after the hole.
    ///   - segmentBytes: The size of the files that the node writes itself.
    package init(freeBytes: Int, retentionBytes: Int, ownBytes: Int, segmentBytes: Int) {
        self.retentionBytes = retentionBytes
        minFreeBytes = min(1 << 30, freeBytes / 4)
        maxBytes = max(0, retentionBytes - ownBytes)
        // Only whole files give way to newer pieces, so a small disk needs small files.
        fileBytes = min(segmentBytes, (freeBytes - minFreeBytes) / 8)
    }

    /// How many bytes must be removed from the disk before a piece is stored.
    package func missingBytes(forPiece pieceBytes: Int, freeBytes: Int) -> Int {
        max(0, minFreeBytes + pieceBytes - freeBytes)
    }

    /// Whether the retention has cut off more than it usually does. Members with the same retention
    /// exceed it a little between two purges.
    package func isUnusual(droppedBytes: Int) -> Bool { droppedBytes > retentionBytes / 4 }
}

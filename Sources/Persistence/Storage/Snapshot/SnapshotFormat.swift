package import Jute

/// The format of ZooKeeper's snapshot file, except its body.
///
/// - Source: docs/internals/zookeeper/files.md, "Snapshots".
package enum SnapshotFormat {
    /// "ZKSN", version 2, database id -1.
    package static let header: [UInt8] = [
        0x5A, 0x4B, 0x53, 0x4E, 0, 0, 0, 2, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF,
    ]
    /// The end of the body and of each seal: the string "/".
    static let end: [UInt8] = [0, 0, 0, 1, 0x2F]
    /// A seal consists of a checksum (8 bytes) and the bytes of `end`. The checksum is the Adler-32
    /// of everything before the seal.
    static let sealSize = 13
    static let digestSize = 20
    /// Since ZooKeeper 3.9, a snapshot also has the last processed zxid.
    static let lastZxidSize = 8
}

/// The digest of the tree after the transaction `zxid`. If `zxid` is higher than the zxid in the
/// snapshot's name, the snapshot may have effects of the transactions between these zxids.
package struct SnapshotDigest: Equatable, Sendable {
    package var zxid: Zxid
    package var digest: UInt64

    package init(zxid: Zxid, digest: UInt64) {
        self.zxid = zxid
        self.digest = digest
    }
}

/// The name and digest of a snapshot that has been read to its end.
package struct SnapshotSummary: Equatable, Sendable {
    package var name: SnapshotName
    /// Nil if the file has no usable digest.
    package var digest: SnapshotDigest?

    /// The last transaction whose effects may be in the snapshot; nil if it is unknown.
    ///
    /// - Source: docs/internals/zookeeper/files.md, "Fuzzy snapshots".
    package var upperBound: Zxid? {
        digest.flatMap { $0.zxid >= name.zxid ? $0.zxid : nil }
    }
}

package import Jute

/// Identifies the data in a data directory. Saved when the directory is first used.
package struct StorageIdentity: Equatable, Sendable {
    /// A random number for the history in this directory. Each member has its own number.
    package var history: UInt64
    package var node: PeerID
    /// A random number, chosen anew for each identity. So the identity after a loss differs from
    /// the one on a disk that was missing.
    package var disk: UInt64

    package init(history: UInt64, node: PeerID, disk: UInt64) {
        self.history = history
        self.node = node
        self.disk = disk
    }

    /// - Returns: Nil if the bytes are damaged.
    package init?(_ bytes: [UInt8]) {
        guard let text = ChecksummedText(bytes),
            let history = text["history"].flatMap({ UInt64($0, radix: 16) }),
            let node = text["node"].flatMap({ PeerID($0) }),
            let disk = text["disk"].flatMap({ UInt64($0, radix: 16) })
        else { return nil }
        self.init(history: history, node: node, disk: disk)
    }

    /// The content of the file.
    package var bytes: [UInt8] {
        ChecksummedText([
            "history": hexadecimal(history), "node": String(node), "disk": hexadecimal(disk),
        ]).bytes
    }
}

/// Transactions that a node may have acknowledged and does not have any more. The loss stays
/// recorded on the disk until a synchronization has replaced these transactions.
///
/// - Source: docs/internals/storage.md, "What was lost".
package enum DataLoss: Equatable, Sendable {
    /// Transactions up to this zxid may be lost, but no later ones.
    case through(Zxid)
    case unknown

    /// The larger one of two losses.
    package func merged(with other: DataLoss?) -> DataLoss {
        switch (self, other) {
        case (_, nil): self
        case (.through(let one), .through(let two)): .through(max(one, two))
        case (.unknown, _), (_, .unknown): .unknown
        }
    }

    /// - Returns: `.unknown` if the bytes are damaged.
    init(_ bytes: [UInt8]) {
        let zxid = ChecksummedText(bytes)?["through"].flatMap { Zxid(parsing: $0) }
        self = zxid.map { .through($0) } ?? .unknown
    }

    var bytes: [UInt8] { ChecksummedText(["through": bound]).bytes }

    /// The last transaction that may be lost, or `unknown`.
    package var bound: String {
        if case .through(let zxid) = self { zxid.description } else { "unknown" }
    }
}

import Jute
import Storage
import ZnodeTree

/// Applies the logs to a tree, and compares the tree with the digests in the logs and the later
/// snapshots.
struct LogReplay {
    private var tree: DataTree
    /// Up to this zxid, the tree may have effects of later transactions, so digests cannot be
    /// compared.
    private let exactAfter: Zxid
    /// The digests of the later snapshots, in the order of their zxids.
    private var expected: [(digest: SnapshotDigest, path: String)] = []
    /// Snapshots whose znodes do not match their digest. They are removed from this list if the log
    /// shows that they are valid.
    var doubtful: [DigestMismatch] = []
    /// Whether the tree is no longer right, because a transaction is missing or wrong. If so, no
    /// further digest is compared.
    var hasStopped = false

    /// A snapshot whose znodes do not match its digest. It may still be valid, because ZooKeeper
    /// may write a snapshot's digest while the next transaction is half applied. In that case, the
    /// tree matches the log's digests again after a later transaction. If the snapshot is damaged,
    /// the tree never matches again.
    struct DigestMismatch {
        var tree: DataTree
        var problem: IntegrityCheck.Problem
        /// How many more transactions are applied to find out whether the snapshot is valid.
        var attemptsLeft = 100
    }

    /// - Parameter loaded: The first state; nil for an empty tree.
    init(_ loaded: LoadedSnapshot?) {
        tree = loaded?.tree ?? DataTree()
        exactAfter = loaded.map { $0.summary.upperBound ?? Zxid(rawValue: .max) } ?? .zero
    }

    /// Adds the digest of a later snapshot.
    mutating func expect(_ summary: SnapshotSummary, of path: String) {
        guard let digest = summary.digest, digest.zxid >= exactAfter else { return }
        expected.append((digest, path))
        expected.sort { $0.digest.zxid < $1.digest.zxid }
    }

    /// Applies a transaction to the tree of each doubtful snapshot. If the tree's new digest equals
    /// the digest in the log, the snapshot is valid, and is removed from `doubtful`.
    private mutating func resolveMismatches(by record: TxnRecord) {
        let zxid = record.header.zxid
        for index in doubtful.indices.reversed()
        where zxid > doubtful[index].tree.lastApplied && doubtful[index].attemptsLeft > 0 {
            doubtful[index].attemptsLeft -= 1
            guard zxid.directlyFollows(doubtful[index].tree.lastApplied) else {
                doubtful[index].attemptsLeft = 0
                continue
            }
            if doubtful[index].tree.apply(record).digestMatches == true {
                doubtful.remove(at: index)
            }
        }
    }

    /// Applies one transaction.
    ///
    /// - Parameters:
    ///   - record: The next transaction. A transaction that the tree already has is skipped.
    ///   - position: The position of the record.
    ///   - file: The path of the log file.
    /// - Returns: A problem for each digest that differs from the tree's digest.
    mutating func apply(
        _ record: TxnRecord, at position: LogPosition, in file: String
    ) -> [IntegrityCheck.Problem] {
        let zxid = record.header.zxid
        resolveMismatches(by: record)
        guard !hasStopped, zxid > tree.lastApplied else { return [] }
        guard zxid.directlyFollows(tree.lastApplied) else {
            // `auditLogs` reports the gap.
            hasStopped = true
            return []
        }
        let result = tree.apply(record)
        guard zxid > exactAfter else { return [] }
        var problems: [IntegrityCheck.Problem] = []
        if result.digestMatches == false {
            problems.append(
                IntegrityCheck.Problem(
                    file: file, offset: position.offset, zxid: "\(zxid)",
                    what: """
                        the tree has the digest \(hexadecimal(tree.digest)) after it, but the \
                        record has \(hexadecimal(record.digest?.treeDigest ?? 0))
                        """))
            // All later digests would differ too.
            hasStopped = true
        }
        return problems + compare(through: zxid)
    }

    /// The remaining problems. If a snapshot is newer than the last record of the logs, its digest
    /// is not compared.
    mutating func finish() -> [IntegrityCheck.Problem] {
        compare(through: tree.lastApplied) + doubtful.map(\.problem)
    }

    private mutating func compare(through zxid: Zxid) -> [IntegrityCheck.Problem] {
        var problems: [IntegrityCheck.Problem] = []
        while let (digest, path) = expected.first, digest.zxid <= zxid {
            expected.removeFirst()
            guard digest.zxid == zxid, !hasStopped, digest.digest != tree.digest else { continue }
            problems.append(
                IntegrityCheck.Problem(
                    file: path, zxid: "\(zxid)",
                    what: """
                        it has the digest \(hexadecimal(digest.digest)), but with the log the tree \
                        has \(hexadecimal(tree.digest))
                        """))
        }
        return problems
    }
}

import APITypes
import Access
import Edits
import JSON
import Jute
import Node
import NodeCore
import Pipeline
import Storage
import Text
import ZnodeTree

/// The state that a client sends for an import: JSON lines, as in an export, or a snapshot file.
struct TreeBody {
    private let top: ZnodePath
    /// How much memory the tree may need, in bytes.
    private let maxBytes: Int
    private let share: TreeBudget.Share?
    private var extraBytes = 0
    private var tree = DataTree()
    private var topKey: SubtreeRootEntry = SubtreeRootEntry()
    /// The number of lines with a znode.
    private var lineCount = 0
    /// The number of lines that were read, including empty ones.
    private var completeLines = 0
    /// The number of znodes in the body, according to the first line. Nil if the first line has no
    /// such number.
    private var expectedCount: Int64?

    /// The length in bytes above which a line is refused. The largest value of a znode fits into
    /// one line, even if each character is escaped.
    private static let maxLineBytes = 8 << 20
    private static let pieceBytes = 256 << 10

    /// Reads a body from its file.
    ///
    /// - Parameters:
    ///   - path: The path of the file.
    ///   - disk: The disk with the file.
    ///   - top: The znode at which the imported subtree begins.
    ///   - extraBytes: `GatewayOptions.extraBytes`.
    ///   - isOwners: Whether the limits of an owner apply.
    ///   - share: Gets the memory of the tree while it grows.
    /// - Returns: A tree with the subtree at `top`. ACLs that are not in the body are empty.
    /// - Throws: `too-large`; `bad-snapshot` for a snapshot file; `bad-request`, `bad-path`,
    ///   `bad-acl` and `forbidden` for JSON lines.
    static func read(
        _ path: String, on disk: any Disk, at top: ZnodePath,
        extraBytes: Int = 0, isOwners: Bool = false, share: TreeBudget.Share? = nil
    ) throws(Problem) -> (tree: DataTree, top: SubtreeRootEntry) {
        let file = try mappingStorageErrors { () throws(StorageError) in try disk.open(path, .read)
        }
        let magic = try mappingStorageErrors { () throws(StorageError) in try file.read(4, at: 0) }
        // The tree may use a quarter of the memory. The served tree has the same limit.
        let maxBytes = min(
            ProcessMemory(on: disk).plan.treeBytes, isOwners ? 2 * OwnerAccess.limits.bytes : .max)
        if magic.elementsEqual("ZKSN".utf8) {
            if isOwners {
                throw Problem(.forbidden, "Only an administrator can import a snapshot.")
            }
            let size = try mappingStorageErrors { () throws(StorageError) in try file.size() }
            guard size <= maxBytes else { throw needsTooMuchMemory }
            // A znode needs up to twice as much memory as it takes in a snapshot.
            try share?.reserveImport(treeBytes: 2 * size)
            do throws(StorageError) {
                let tree = try SnapshotStore.verifiedTree(path, on: disk)
                return (tree, SubtreeRootEntry(top, in: tree))
            } catch {
                throw Problem(.badSnapshot, "The body is not an intact snapshot: \(error).")
            }
        }
        let isGzip = magic.starts(with: [0x1F, 0x8B])
        if let export = try foreignExport(in: file, at: path, isGzip: isGzip) {
            throw Problem(.badRequest, export.advice)
        }
        if isGzip {
            throw Problem(.badRequest, "The body is compressed with gzip: unpack it first.")
        }
        var body = TreeBody(top, maxBytes: maxBytes, share: share)
        body.extraBytes = extraBytes
        let converted = TextDecoder.isUTF16(magic) ? try body.utf8(ofUTF16: file) : nil
        do throws(Problem) {
            if let converted { try body.read(converted) } else { try body.read(file) }
        } catch {
            var problem = error
            problem.detail += " The error is in line \(body.completeLines + 1) of the body."
            throw problem
        }
        let tree = try body.finish()
        guard !isOwners || SubtreeSurvey(top, in: tree, OwnerAccess.limits).isWithinLimits else {
            throw OwnerAccess.tooLarge
        }
        return (tree, body.topKey)
    }

    private static func foreignExport(in file: any DiskFile, at path: String, isGzip: Bool)
        throws(Problem) -> ForeignExport?
    {
        let count = ForeignExport.headBytes
        return try mappingStorageErrors { () throws(StorageError) in
            guard isGzip else { return ForeignExport(head: try file.read(count, at: 0)) }
            do throws(StorageError) {
                let unpacked = SnapshotDecompressor(file, at: path, isGzip: true)
                return ForeignExport(head: try unpacked.next(atLeast: count))
            } catch {
                guard case .damagedSnapshot = error else { throw error }
                return nil
            }
        }
    }

    private static let needsTooMuchMemory = Problem(
        .tooLarge, "This node has too little memory for the znodes in the body.")

    private static func mappingStorageErrors<Answer>(
        _ body: () throws(StorageError) -> Answer
    ) throws(Problem) -> Answer {
        do throws(StorageError) {
            return try body()
        } catch {
            throw Problem(.internalError, "The body cannot be read again: \(error)")
        }
    }

    private init(_ top: ZnodePath, maxBytes: Int, share: TreeBudget.Share?) {
        self.top = top
        self.maxBytes = maxBytes
        self.share = share
        tree.createAncestors(of: top)
    }

    /// Such a body is converted as a whole, which needs up to four times its size.
    private func utf8(ofUTF16 file: any DiskFile) throws(Problem) -> [UInt8] {
        let size = try Self.mappingStorageErrors { () throws(StorageError) in try file.size() }
        guard size <= maxBytes / 4 else {
            throw Problem(.tooLarge, "The body is too large for UTF-16; save it as UTF-8.")
        }
        try share?.reserveImport(treeBytes: 2 * size)
        return TextDecoder.utf8(
            of: try Self.mappingStorageErrors { () throws(StorageError) in
                try file.read(size, at: 0)
            })
    }

    private mutating func read(_ text: [UInt8]) throws(Problem) {
        try readPieces { Array(text.dropFirst($0).prefix(Self.pieceBytes)) }
    }

    private mutating func read(_ file: any DiskFile) throws(Problem) {
        try readPieces { offset throws(Problem) in
            try Self.mappingStorageErrors { () throws(StorageError) in
                try file.read(Self.pieceBytes, at: offset)
            }
        }
    }

    private mutating func readPieces(_ pieceAt: (Int) throws(Problem) -> [UInt8]) throws(Problem) {
        var text = TextDecoder()
        var offset = 0
        while true {
            let piece = try pieceAt(offset)
            offset += piece.count
            for line in text.lines(in: piece, isLast: piece.isEmpty) {
                try parseLine(line)
                completeLines += 1
            }
            guard text.pendingBytes <= Self.maxLineBytes + 6 * extraBytes else {
                throw Problem(.tooLarge)
            }
            if piece.isEmpty { return }
        }
    }

    private func finish() throws(Problem) -> DataTree {
        guard lineCount > 0 else { throw Problem(.badRequest, "The body has no znode.") }
        if let expectedCount, expectedCount != lineCount {
            throw Problem(
                .badRequest,
                """
                The body has \(lineCount) znodes, but its first line says that there are \
                \(expectedCount). It may be incomplete. If you have removed lines, also \
                remove the member znodes from the first line.
                """)
        }
        return tree
    }

    private mutating func parseLine(_ line: [UInt8]) throws(Problem) {
        if line.allSatisfy({ $0 == 0x20 || $0 == 0x09 }) { return }
        if lineCount == 0, line.first == UInt8(ascii: "[") || line.last == UInt8(ascii: "{") {
            throw Problem(
                .badRequest,
                "Each znode must be one object on one line, not indented and not in an array.")
        }
        let object = try JSONObject(
            line,
            ["path", "text", "base64", "mode", "ttlMs", "acl", "counter", "znodes", "type", "key"],
            else: #"A line must be {"path":…}."#)
        let relative = try object.path()
        guard relative.isRoot == (lineCount == 0) else {
            throw Problem(
                .badRequest, "Only the first line must have the path /, the top of the subtree.")
        }
        let path = relative.isRoot ? top : top.appending(relative.bytes.dropFirst())
        if !relative.isRoot { try SystemPath.checkWritable(path) }
        guard relative.isRoot || tree.find(path) == nil else {
            throw Problem(.badRequest, "The body has this path twice.", path: path)
        }
        let hasNoValue = object["text"] == .null && object["base64"] == nil
        let data = hasNoValue ? nil : try object.data() ?? []
        let acl = try object["acl"].map(ACL.parseList)
        try ZnodeSize.check(path, data: data ?? [], acl: acl, extra: extraBytes)
        guard !tree.isNearlyFull, tree.liveBytes <= maxBytes else { throw Self.needsTooMuchMemory }
        try share?.reserveImport(treeBytes: tree.liveBytes)
        guard try tree.upsert(path, Self.mode(object, path), data: data, acl: acl ?? []) else {
            throw Problem(
                .badRequest, "The parent must be on an earlier line, and must not be ephemeral.",
                path: path)
        }
        if let stated = object["counter"] {
            guard let counter = stated.integer.flatMap({ Int32(exactly: $0) }), counter >= 0 else {
                throw Problem(
                    .badRequest, "counter must be a whole number from 0 to \(Int32.max).",
                    path: path)
            }
            tree.replaceCounter(of: path, with: counter)
        }
        if let count = object["znodes"], lineCount == 0 {
            guard case .integer(let count) = count else {
                throw Problem(.badRequest, "znodes must be the number of lines.")
            }
            expectedCount = count
        }
        if lineCount == 0 {
            topKey = try SubtreeRootEntry(line: object, at: top)
        } else if object["type"] != nil || object["key"] != nil {
            throw Problem(.badRequest, "Only the first line can have a type or a key.", path: path)
        }
        lineCount += 1
    }

    private static func mode(_ object: JSONObject, _ path: ZnodePath) throws(Problem) -> ZnodeMode {
        switch try object.mode() ?? .persistent {
        case .persistent: return .persistent
        case .container: return .container
        // The session id does not matter, because an import does not create ephemerals.
        case .ephemeral: return .ephemeral(SessionID(rawValue: 1))
        case .persistentWithTTL:
            guard case .integer(let ttl)? = object["ttlMs"], (1...DataTree.maxTTL).contains(ttl)
            else {
                throw Problem(
                    .badRequest, "ttlMs must be from 1 to \(DataTree.maxTTL).", path: path)
            }
            return .ttl(milliseconds: ttl)
        }
    }
}

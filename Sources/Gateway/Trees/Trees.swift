import Dispatch
import HTTPServer
import JSON
import Jute
import Logging
import Node
import Replica
import Storage
import Synchronization
import Text
import ZnodeTree

/// What an import does with a znode that already exists with another value, mode or ACL.
enum ConflictRule: String, CaseIterable {
    case fail
    case skip
    case replace
}

/// `/v1/tree` and `/v1/rollbacks`.
struct Trees: Sendable {
    let node: any NodeInterface
    let freshness: Freshness
    let past: PastReads
    let downloads: Slots
    let options: GatewayOptions
    let disk: any Disk
    let logger: Logger

    /// `GET /v1/tree/{path}`, for administrators: a subtree as JSON lines.
    func readTree(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        try SystemPath.checkTree(path)
        let depth = try call.query.integer("depth", in: 0...1_000_000).map { Int($0) } ?? .max
        if let point = try call.query.point("at") {
            return try past.readPast(path, at: point, call) { reader, moment throws(HistoryGone) in
                let tree = try reader.tree(
                    path, at: moment.zxid, now: moment.present, through: moment.now)
                return (tree, moment.zxid)
            } answer: { tree, zxid throws(Problem) in
                .now(try self.export(tree, path, depth: depth, zxid: zxid, call))
            }
        }
        return try freshness.whenFresh(call) { () throws(Problem) in
            let tree = node.served.view()
            return .now(try self.export(tree, path, depth: depth, zxid: tree.lastApplied, call))
        }
    }

    private func export(
        _ tree: DataTree, _ path: ZnodePath, depth: Int, zxid: Zxid, _ call: Call
    ) throws(Problem) -> HTTPResponse {
        guard let top = tree.find(path) else { throw Problem(.noNode, path: path, zxid: zxid) }
        var headers = call.responseHeaders(zxid: zxid)
        headers.add("Content-Type", "application/x-ndjson")
        let lines = Mutex(TreeExport(tree: tree, path: path, depth: depth, pending: [(top, 0)]))
        let stream = HTTPBodyStream()
        stream.send(in: try downloads.take()) { lines.withLock { $0.next() } }
        return HTTPResponse(status: 200, headers: headers, stream: stream)
    }

    /// Tells the server to write the body of `PUT /v1/tree/{path}` to a file, because the body can
    /// be long.
    func uploadPolicy() throws(Problem) -> BodyPolicy {
        try node.checkServing()
        guard UploadFile.count < UploadFile.most else {
            throw Problem(.busy, "Too many imports are being received.")
        }
        let path = "\(uploadFolder)/\(UInt64.random(in: .min ... .max)).tmp"
        return .receive(UploadFile(to: path, on: disk), limit: options.maximumImportBytes)
    }

    private var uploadFolder: String { options.cluster.dataDirectory + "/aviary-uploads" }

    /// Removes uploaded files of an earlier process. Called before the first request.
    func removeUploads() {
        do throws(StorageError) {
            guard try disk.exists(uploadFolder) else { return }
            for name in try disk.names(in: uploadFolder) {
                try disk.removeIfPresent(uploadFolder + "/" + name)
            }
        } catch {
            logger.warning("cannot remove the uploads of an earlier process: \(error)")
        }
    }

    /// `PUT /v1/tree/{path}`, for administrators: brings a subtree to the state in the body.
    func putTree(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        try SystemPath.checkTree(path)
        let isDryRun = try call.query.flag("dryRun")
        let approved = try call.approvedDifferences(isDryRun: isDryRun)
        let rule = try call.query.choice("onConflict", ConflictRule.self) ?? .fail
        let prunes = try call.query.flag("prune")
        let createsParents = try call.query.flag("parents")
        let isAtomic = try call.query.flag("atomic", default: true)
        guard let upload = call.request.receiver as? UploadFile else {
            throw Problem(.badRequest, "The body is empty.")
        }
        return .task { () throws(Problem) in
            let target = try await self.tree(in: upload, at: path)
            let change = TreeChange(
                call: call, lane: lane, path: path, target: target,
                rules: .init(replaces: rule == .replace, prunes: prunes),
                skipsConflicts: rule == .skip, isAtomic: isAtomic, isDryRun: isDryRun,
                createsParents: createsParents, approved: approved)
            return try await change.run()
        }
    }

    /// Reads an uploaded body, and removes its file.
    func tree(
        in upload: UploadFile, at path: ZnodePath, mustBeSnapshot: Bool = false
    ) async throws(Problem) -> DataTree {
        defer { upload.abandon() }
        do throws(StorageError) {
            try await upload.finish()
        } catch {
            if case .disk(let failure) = error, failure.reason == .notFound {
                throw Problem(mustBeSnapshot ? .badSnapshot : .badRequest, "The body is empty.")
            }
            throw Problem(.noSpace, "The body cannot be stored: \(error)")
        }
        return try await lane.run { () throws(Problem) in
            try TreeBody.read(
                upload.path, on: disk, at: path, mustBeSnapshot: mustBeSnapshot,
                extraBytes: options.extraBytes)
        }
    }

    /// `POST /v1/rollbacks`, for administrators.
    func rollBack(_ call: Call) throws(Problem) -> Reply {
        let request = try RollbackRequest(call.request.body)
        let approved = try call.approvedDifferences(isDryRun: request.isDryRun)
        guard request.isDryRun || approved != nil else {
            throw Problem(
                .preconditionRequired, "A rollback needs If-Match with the ETag of its dry run.")
        }
        try node.checkServing()
        let path = request.path
        return past.lookBack(
            to: request.to, call,
            past: { reader, moment throws(HistoryGone) in
                let tree = try reader.tree(
                    path, at: moment.zxid, now: moment.present, through: moment.now)
                return TreeChange(
                    call: call, lane: lane, path: path, target: tree, moment: moment.zxid,
                    changesACL: request.restoresACL,
                    isAtomic: request.isAtomic, isDryRun: request.isDryRun, approved: approved,
                    limit: request.limit)
            },
            answer: { change in
                .task { () throws(Problem) in
                    try await change.run()
                }
            })
    }

    // MARK: Work that takes several steps

    /// The queue for comparing trees and for reading uploaded files, because both take long.
    let lane = DispatchQueue(label: "aviary.trees", qos: .utility)

}

extension Call {
    /// The entity tags in `If-Match`. Nil if the header is missing. The answer to a dry run shows
    /// the differences between two trees, and has an `ETag`. To approve the differences, the client
    /// sends this tag in `If-Match`.
    fileprivate func approvedDifferences(isDryRun: Bool) throws(Problem) -> [EntityTag]? {
        if isDryRun { try refuseConditions() }
        try refuseConditions(["If-None-Match"])
        switch try EntityTagCondition.parse(headers.values("If-Match")) {
        case nil: return nil
        case .tags(let tags): return tags
        case .any:
            throw Problem(.badRequest, "If-Match must be the ETag of a dry run, not *.")
        }
    }
}

/// Writes a subtree as JSON lines, parents before their children. The next piece of text is made
/// only when the client has received the previous one.
///
/// An export keeps one piece of text and a copy of the tree in memory. The copy shares its memory
/// with the served tree, except for the parts that have changed since the export began.
struct TreeExport: Sendable {
    let tree: DataTree
    /// The top of the subtree.
    let path: ZnodePath
    /// How many levels below the top are written.
    let depth: Int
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
            if !isHidden { children.append((child, parent.depth + 1)) }
            return true
        }
        return children.reversed()
    }

    private func line(_ znode: ZnodeID, count: Int?) -> [UInt8] {
        JSONWriter.object { json in
            let below = tree.path(of: znode).bytes.dropFirst(path.isRoot ? 0 : path.bytes.count)
            json.member("path", utf8: below.isEmpty ? ZnodePath.root.bytes : Array(below))
            if let data = tree.data(of: znode) {
                json.data(data)
            } else {
                json.member("text", String?.none)
            }
            let state = ZnodeState(znode, in: tree)
            json.member("mode", state.modeName)
            json.member("ttlMs", ifPresent: state.ttl)
            json.member("acl", tree.acl(of: znode))
            json.member("znodes", ifPresent: count)
        }
    }
}

/// The body of `POST /v1/rollbacks`.
struct RollbackRequest: Sendable {
    var to: Point
    var path: ZnodePath
    var isDryRun: Bool
    var restoresACL: Bool
    var isAtomic: Bool
    /// The largest number of znodes that a dry run lists for each kind of change.
    var limit: Int

    private static let largestLimit: Int64 = 10_000
    /// The largest length of `path`, in bytes. Comparing trees with very long paths needs too much
    /// memory.
    private static let longestPath = 8 << 10

    /// Parses the body.
    ///
    /// - Throws: `bad-request`, `bad-path`, and `forbidden` for the system's znodes.
    init(_ body: [UInt8]) throws(Problem) {
        let object = try JSONObject(
            body, ["to", "path", "dryRun", "restoreAcl", "atomic", "limit"],
            else: #"The body must be {"to":…,"path":…}."#)
        do {
            to = try RollbackRequest.point(object["to"])
        } catch {
            throw Problem(.badRequest, "to \(error).")
        }
        path = try object.path()
        try SystemPath.checkTree(path)
        guard path.bytes.count <= RollbackRequest.longestPath else {
            throw Problem(.badPath, "The path is too long.")
        }
        isDryRun = try object.flag("dryRun")
        restoresACL = try object.flag("restoreAcl")
        isAtomic = try object.flag("atomic", default: true)
        let stated = (object["limit"] ?? .integer(1_000)).integer
        guard let stated, (1...Self.largestLimit).contains(stated) else {
            throw Problem(.badRequest, "limit must be a number from 1 to \(Self.largestLimit).")
        }
        limit = Int(stated)
    }

    private static func point(_ value: JSONValue?) throws(MomentError) -> Point {
        switch value {
        case .integer(let time)?: try Point(number: "\(time)")
        case .number(let time)?: try Point(number: time)
        default: try Point(parsing: value?.text ?? "", now: Node.wallClock)
        }
    }
}

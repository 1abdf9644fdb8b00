import JSON
import Jute
import Storage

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
        guard let to = RollbackRequest.point(object["to"]) else {
            throw Problem(
                .badRequest, "to must be a zxid as text or a time in milliseconds as a number.")
        }
        self.to = to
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

    private static func point(_ value: JSONValue?) -> Point? {
        switch value {
        case .string(let text)?:
            String(ascii: text).flatMap { Zxid(parsing: $0) }.map { .zxid($0) }
        case .integer(let time)? where time >= 0: .milliseconds(time)
        default: nil
        }
    }
}

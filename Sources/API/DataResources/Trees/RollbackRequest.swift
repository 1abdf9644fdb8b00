import APITypes
import Access
import JSON
import Jute
import Text

/// The body of `POST /v1/rollbacks`.
struct RollbackRequest: Sendable {
    var to: HistoryPoint
    var path: ZnodePath
    /// The subtrees below `path` that stay as they are. Sorted, and none is inside another one.
    var except: [ZnodePath]
    var isDryRun: Bool
    var restoresACL: Bool
    var isAtomic: Bool
    /// The largest number of znodes that a dry run lists for each kind of change.
    var limit: Int

    private static let maxLimit: Int64 = 10_000
    private static let maxExceptions: Int = 1_000
    private static let maxExceptionBytes: Int = 128 << 10
    /// The largest length of `path`, in bytes. Comparing trees with very long paths needs too much
    /// memory.
    private static let maxPathBytes = 8 << 10

    /// Parses the body.
    ///
    /// - Throws: `bad-request`, `bad-path`, and `forbidden` for the system's znodes.
    init(_ body: [UInt8], now: Int64) throws(Problem) {
        let object = try JSONObject(
            body, ["to", "path", "dryRun", "restoreAcl", "atomic", "limit", "except"],
            else: #"The body must be {"to":…,"path":…}."#)
        do {
            to = try RollbackRequest.parsePoint(object["to"], now: now)
        } catch {
            throw Problem(.badRequest, "to \(error).")
        }
        path = try object.path()
        try SystemPath.checkTree(path)
        guard path.bytes.count <= RollbackRequest.maxPathBytes else {
            throw Problem(.badPath, "The path is too long.")
        }
        except = try Self.parseExceptions(object["except"], below: path)
        isDryRun = try object.flag("dryRun")
        restoresACL = try object.flag("restoreAcl")
        isAtomic = try object.flag("atomic", default: true)
        let stated = (object["limit"] ?? .integer(1_000)).integer
        guard let stated, (1...Self.maxLimit).contains(stated) else {
            throw Problem(.badRequest, "limit must be a number from 1 to \(Self.maxLimit).")
        }
        limit = Int(stated)
    }

    private static func parseExceptions(_ value: JSONValue?, below top: ZnodePath) throws(Problem)
        -> [ZnodePath]
    {
        guard let value else { return [] }
        guard let elements = value.array else { throw malformedExceptions }
        let texts = try elements.map { element throws(Problem) -> [UInt8] in
            guard case .string(let text) = element else { throw malformedExceptions }
            return text
        }
        return try exceptions(texts, below: top)
    }

    private static let malformedExceptions: Problem = Problem(
        .badRequest, "except must be a list of at most \(maxExceptions) paths.")

    /// The subtrees that a rollback or an import leaves out.
    static func exceptions(_ texts: [[UInt8]], below top: ZnodePath) throws(Problem) -> [ZnodePath]
    {
        guard texts.count <= maxExceptions else { throw malformedExceptions }
        var paths: Set<ZnodePath> = []
        var bytes = 0
        for text in texts {
            bytes += text.count
            guard bytes <= maxExceptionBytes else {
                throw Problem(
                    .badRequest, "The paths to leave out have more than 128 KiB together.")
            }
            let path = try ZnodePath.parse(text)
            guard path != top, path.isAtOrBelow(top) else {
                throw Problem(
                    .badRequest, "A path to leave out must be a full path below \(top).", path: path
                )
            }
            paths.insert(path)
        }
        return paths.filter { path in
            !paths.contains { $0 != path && path.isAtOrBelow($0) }
        }.sorted()
    }

    private static func parsePoint(_ value: JSONValue?, now: Int64) throws(MomentError)
        -> HistoryPoint
    {
        switch value {
        case .integer(let time)?: try HistoryPoint(number: "\(time)")
        case .number(let time)?: try HistoryPoint(number: time)
        default: try HistoryPoint(parsing: value?.text ?? "", now: now)
        }
    }
}

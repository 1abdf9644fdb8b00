import APITypes
import JSON
import Jute
import Pipeline

/// The body of `POST /v1/locks/{path}` and `POST /v1/elections/{path}`.
struct LockRequestBody: Sendable {
    var isShared = false
    /// The kind of a new entry.
    var names = EntryName.Kind.kazoo
    /// Whether to wait in the queue if the lock is held.
    var queues = true
    /// The value for the client's entry in the queue, such as a candidate's address. If this is
    /// nil, the entry keeps the value that an earlier request has set.
    var data: [UInt8]?

    /// Parses the body. An empty body asks for an exclusive lock, or for a place in its queue.
    ///
    /// - Throws: `bad-request`.
    init(_ body: [UInt8], _ kind: LockQueueKind) throws(Problem) {
        let object = try JSONObject(
            options: body,
            kind == .lock ? ["mode", "queue", "value", "names"] : ["value", "names"],
            else: "The body must be a JSON object.")
        switch object["mode"]?.text {
        case nil where object["mode"] == nil: break
        case "exclusive": break
        case "shared": isShared = true
        default: throw Problem(.badRequest, "mode must be exclusive or shared.")
        }
        switch object["names"].map({ $0.text ?? "" }) ?? "kazoo" {
        case "kazoo": break
        case "curator" where !isShared: names = kind == .lock ? .mutex : .latch
        case "curator": throw Problem(.badRequest, "Curator's mutex has no shared mode.")
        default: throw Problem(.badRequest, "names must be kazoo or curator.")
        }
        queues = try object.flag("queue", default: true)
        switch object["value"] {
        case nil: break
        case .string(let value)?: data = value
        default: throw Problem(.badRequest, "value must be a string.")
        }
    }
}

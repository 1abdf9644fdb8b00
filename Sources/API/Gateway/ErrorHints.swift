import Access
import HTTPServer
import Jute
import Node
import Replica
import Text
import ZnodeTree

/// The right forms of natural guesses. A hint never changes the result of a request.
enum ErrorHints {
    static let waitWithoutTag: StaticString =
        "A read waits only if If-None-Match has the ETag of the last answer."
    static let folderOfLocks: StaticString =
        "This reads one path, which has no holder and no queue. /v1/search?name=*lock* finds the entries of all locks."

    /// Whether a read has asked to wait, but has not said what it already has.
    static func waitsWithoutCondition(_ call: Call) -> Bool {
        guard call.wait ?? .zero > .zero, !call.match.traits.contains(.unconditional),
            !call.headers.contains("If-None-Match"), !call.query.contains("until")
        else { return false }
        // The read of an entry waits for its turn.
        let isOfQueue = call.match.resource.traits.contains(.onQueue)
        return !isOfQueue || EntryName.isShared(call.path.name) == nil
    }

    /// For `no-route`.
    static func routeHint(_ path: ArraySlice<UInt8>) -> String? {
        let names = path.prefix(64).split(separator: UInt8(ascii: "/")).map {
            String(decoding: $0, as: UTF8.self)
        }
        guard let name = names.first(where: { $0 != "v1" }) else { return nil }
        return switch name {
        case "health", "healthz", "ready", "status":
            "Health checks use /readyz or /livez, and /v1/cluster has the details."
        case "events", "history":
            "The path is a parameter here, as in /v1/\(name)?path=/app&scope=subtree."
        default: nil
        }
    }

    /// For `method-not-allowed`.
    static func methodHint(_ method: HTTPMethod, of resource: Resource) -> String? {
        method == .delete && resource.traits.contains(.document)
            ? "To delete a document, send DELETE /v1/znodes/PATH?recursive=true." : nil
    }

    /// For events and the history of a folder.
    static func scopeHint(of path: ZnodePath, _ call: Call) -> String? {
        guard !call.query.contains("scope") else { return nil }
        let isFolder = call.context.node.served.read { tree in
            guard let znode = tree.find(path), tree.stat(of: znode).numChildren > 0 else {
                return false
            }
            return !tree.acl(of: znode).protects
        }
        return isFolder
            ? "This covers only the znode itself. scope=subtree also covers the znodes below it."
            : nil
    }
}

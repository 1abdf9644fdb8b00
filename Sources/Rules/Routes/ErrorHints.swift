import HTTPServer

/// The right forms of natural guesses. A hint never changes the result of a request.
package enum ErrorHints {
    package static let waitWithoutTag: StaticString =
        "A read waits only if If-None-Match has the ETag of the last answer."
    package static let folderOfLocks: StaticString =
        "This reads one path, which has no holder and no queue. /v1/search?name=*lock* finds the entries of all locks."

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
}

package import HTTPServer
import Jute

/// What a program that passes a request on must know about its operation.
package struct RouteSummary: Sendable {
    /// As in `Resource.address`; empty for an unknown route.
    package let address: String
    package let acceptsKey: Bool
    package let onlyReads: Bool
    package let uploads: Bool
    /// Whether it is a file of the dashboard or a health check, which is the same for every client.
    package let isImpersonal: Bool
    package let isProbe: Bool
    package let isOfOneNode: Bool
    package let opensSession: Bool
    /// Whether a second copy of this write does no harm.
    package let isRepeatable: Bool
    /// Whether the read continues from the cursor in the parameter `since`.
    package let hasCursor: Bool
    /// Whether its work grows with the data, so that a healthy node may be silent for long.
    package let mayTakeLong: Bool
    /// The longest wait that the request asks for; nil if it does not wait.
    package let wait: Duration?

    package init(of head: HTTPRequestHead) {
        let resource = head.withRawPath(Resource.find).map { Resource.all[$0.place] }
        let method = head.method == .head ? .get : head.method
        let operation = resource?.operations.first { $0.method == method }
        let traits = operation?.traits ?? []
        address = resource?.address ?? ""
        acceptsKey = traits.contains(.keyed)
        onlyReads = method == .get || method == .options || traits.contains(.onlyReads)
        uploads = traits.contains(.uploads)
        isImpersonal = traits.contains(.file) || traits.contains(.probe)
        isProbe = resource?.traits.contains(.probe) == true
        isOfOneNode = resource?.traits.contains(.ofOneNode) == true
        opensSession = resource?.traits.contains(.opensSession) == true
        isRepeatable = traits.contains(.repeatable)
        hasCursor = traits.contains(.continues)
        mayTakeLong =
            traits.contains(.administrative) || traits.contains(.planned) || traits.contains(.walks)
        // The node refuses a malformed wait at once.
        wait =
            traits.contains(.waits)
            ? try? WaitPreference.parse(
                headers: head.headers, query: Query(head.rawQuery), maximum: .seconds(86_400))
            : nil
    }
}

extension RouteSummary {
    /// The largest body that a node with any settings accepts, unless it is an upload.
    package static func bodyLimit(for head: HTTPRequestHead) -> Int {
        BodyLimit.bytes(
            for: head, Resource.traits(of: head),
            extraBytes: juteBufferBytes.upperBound - juteBufferBytes.lowerBound)
    }

    /// The value of `Allow`; nil for an unknown route.
    package static func allowedMethods(for head: HTTPRequestHead) -> String? {
        head.withRawPath(Resource.find).map {
            Resource.allowHeader(Resource.all[$0.place].operations)
        }
    }
}

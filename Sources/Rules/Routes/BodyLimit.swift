import APITypes
package import HTTPServer
import JSON

/// How long the body of a request may be.
package enum BodyLimit {
    package static let jsonBytes: Int = 4 << 20
    /// What was read must fit, with its quotes and escapes.
    static let documentBytes: Int = 2 * Document.maxBytes
    /// The default of `http.import.max`.
    package static let usualImportBytes: Int = 4 << 30

    /// The largest body of a request that is no upload.
    package static func bytes(for head: HTTPRequestHead, _ traits: Resource.Traits, extraBytes: Int)
        -> Int
    {
        // These requests need no body, or no role.
        if [.get, .head, .options].contains(head.method) || traits.contains(.open) {
            return 4 << 10
        }
        if traits.contains(.document) { return documentBytes }
        let isJSON = traits.contains(.json) || head.headers.announcesEnvelope
        return isJSON ? jsonBytes + 2 * extraBytes : ZnodeSize.maxBytes + extraBytes
    }
}

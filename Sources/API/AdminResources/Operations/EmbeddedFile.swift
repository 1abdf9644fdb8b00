import APITypes
import CDashboard
import Jute
import Synchronization

/// A file of the dashboard or of the JavaScript client. It is hashed and compressed at its first use.
struct EmbeddedFile: Sendable {
    private static let known: Mutex<[String: EmbeddedFile]> = Mutex([:])

    private let name: String
    let digest: String
    let compressed: [UInt8]?

    var content: [UInt8] { Self.content(of: name) ?? [] }

    static func named(_ name: String) -> EmbeddedFile? {
        if let file = known.withLock({ $0[name] }) { return file }
        guard let content = content(of: name) else { return nil }
        let digest = String(Digest.sha256(content).hexadecimal.prefix(16))
        let file = EmbeddedFile(name: name, digest: digest, compressed: gzip(content))
        known.withLock { $0[name] = file }
        return file
    }

    private static func content(of name: String) -> [UInt8]? {
        var size = 0
        return aviary_dashboard_file(name, &size).map {
            Array(UnsafeBufferPointer(start: $0, count: size))
        }
    }
}

import Foundation
package import TLS

/// A certificate authority whose files are in a temporary folder.
package final class TestAuthority {
    package let folder = NSTemporaryDirectory() + "aviary-tls-\(UUID().uuidString)"
    private let authority: CertificateAuthority

    package init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let pair = try CertificateAuthority.create(days: 1)
        authority = try CertificateAuthority(pair)
        try write(pair.certificate, as: "ca")
    }

    deinit {
        do {
            try FileManager.default.removeItem(atPath: folder)
        } catch {
            preconditionFailure("cannot remove \(folder): \(error)")
        }
    }

    package func path(_ name: String) -> String { "\(folder)/\(name).pem" }

    package func write(_ bytes: [UInt8], as name: String) throws {
        try Data(bytes).write(to: URL(fileURLWithPath: path(name)))
    }

    /// Writes a new certificate and its key to the file `path(name)`.
    package func issue(
        _ name: String, for owner: CertificateAuthority.Owner, days: Int = 1
    ) throws {
        let pair = try authority.issue(name, for: owner, days: days)
        try write(pair.certificate + pair.key, as: name)
    }

    /// A context with a new certificate. It trusts this authority, or `trusted`.
    package func context(
        _ name: String, for owner: CertificateAuthority.Owner = .member(hosts: ["127.0.0.1"]),
        days: Int = 1, trusting trusted: TestAuthority? = nil,
        versions: Set<TLSContext.Version> = [.twelve, .thirteen]
    ) throws -> TLSContext {
        try issue(name, for: owner, days: days)
        var settings = TLSContext.Settings(
            certificate: KeyFile(path(name)), authorities: KeyFile((trusted ?? self).path("ca")))
        settings.versions = versions
        return try TLSContext(settings)
    }
}

/// Both sides of a TLS connection in memory.
package struct TLSPair {
    package let server: TLSStream
    package let client: TLSStream

    package init(server: TLSProfile, client: TLSProfile) throws(TLSError) {
        self.server = try TLSStream(.server, server)
        self.client = try TLSStream(.client(serverName: "127.0.0.1"), client)
    }

    /// Makes the handshake, and sends a message from the client to the server.
    ///
    /// - Parameters:
    ///   - message: What the client sends.
    ///   - network: Gets the bytes that one side sends, and returns the pieces that arrive.
    /// - Returns: What the server has received.
    /// - Throws: The first error of either side.
    package func transfer(
        _ message: [UInt8], network: ([UInt8]) -> [[UInt8]] = { [$0] }
    ) throws(TLSError) -> [UInt8] {
        var isReady = [false, false]
        var received: [UInt8] = []
        func proceed(_ side: Int, _ stream: TLSStream) throws(TLSError) {
            if !isReady[side] {
                isReady[side] = try stream.handshake()
                if isReady[side], stream === client {
                    try message.withUnsafeBytes { bytes in
                        Result { () throws(TLSError) in try stream.write(bytes) }
                    }.get()
                }
            }
            if isReady[side] { _ = try stream.read { received += $0 } }
        }
        try proceed(0, client)
        for turn in 1...8 {
            let (from, to) = turn % 2 == 1 ? (client, server) : (server, client)
            for piece in network(from.takeOutput()) {
                piece.withUnsafeBytes(to.receive)
                try proceed(turn % 2, to)
            }
        }
        return received
    }
}

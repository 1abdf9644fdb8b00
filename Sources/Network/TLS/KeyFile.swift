internal import Glibc
internal import Text

/// A file with certificates, a private key, or both. Its format is PEM or PKCS #12.
package struct KeyFile: Equatable, Sendable {
    package var path: String
    /// The password of a PKCS #12 file, or of an encrypted key.
    package var password: String?
    /// If this is set, no file is read, and `path` is only a name for messages.
    private let content: [UInt8]?

    package init(_ path: String, password: String? = nil, content: [UInt8]? = nil) {
        self.path = path
        self.content = content
        self.password = password
    }

    /// The file with the CAs that this system trusts: as in Debian and Alpine, in Fedora, or in SUSE.
    package static var systemAuthorities: String {
        let paths = [
            "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
            "/etc/ssl/ca-bundle.pem",
        ]
        return paths.first { access($0, F_OK) == 0 } ?? paths[0]
    }

    /// A larger file is certainly not a file with keys.
    private static let maxBytes = 4 << 20

    func read() throws(TLSError) -> [UInt8] {
        if let content { return content }
        let saved: [UInt8]
        do { saved = try SavedFile.content(of: path, maxBytes: Self.maxBytes, waits: false) } catch
        {
            guard case .system(let code) = error else {
                throw TLSError("\(path) is too large for a file with keys")
            }
            throw TLSError("\(path): \(String(cString: strerror(code)))")
        }
        guard try isPEM(saved) else { return saved }
        do { return try TextDecoder.utf8WithoutZeros(of: saved) } catch {
            throw TLSError("\(path) \(error)")
        }
    }

    /// Whether the content of this file is PEM. Otherwise it is PKCS #12.
    ///
    /// - Throws: If the file has Java's old format JKS.
    func isPEM(_ content: [UInt8]) throws(TLSError) -> Bool {
        guard !content.starts(with: [0xFE, 0xED, 0xFE, 0xED]) else {
            throw TLSError(
                """
                \(path) has the format JKS; convert it: keytool -importkeystore -srckeystore \
                \(path) -destkeystore NEW.p12 -deststoretype PKCS12
                """)
        }
        // PKCS #12 begins with a long ASN.1 sequence.
        return !(content.first == 0x30 && content.dropFirst().first ?? 0 >= 0x80)
    }
}

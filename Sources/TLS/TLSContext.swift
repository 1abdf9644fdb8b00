internal import Synchronization

/// The certificate, the key and the trusted authorities of one side of many connections.
///
/// The files can be read again at any time. New connections then use the new content. Open
/// connections are not affected. Any thread may use a context.
package final class TLSContext: Sendable {
    package struct Settings: Equatable, Sendable {
        /// This side's certificate, followed by those of intermediate authorities. A client needs
        /// none.
        package var certificate: KeyFile?
        /// The private key; nil if it is in the file of the certificate.
        package var key: KeyFile?
        /// The authorities that may sign the other side's certificate.
        package var authorities: KeyFile?
        package var versions = Set(Version.allCases)

        package init(
            certificate: KeyFile? = nil, key: KeyFile? = nil, authorities: KeyFile? = nil
        ) {
            self.certificate = certificate
            self.key = key
            self.authorities = authorities
        }

        var files: [KeyFile] { [certificate, key, authorities].compactMap(\.self) }
    }

    package enum Version: String, CaseIterable, Sendable {
        case twelve = "TLS1.2"
        case thirteen = "TLS1.3"
    }

    /// The content of each file, by path.
    typealias Contents = [String: [UInt8]]

    private struct State {
        var credentials: Credentials
        /// What the last attempt has read, even if it could not be used.
        var lastRead: Result<Contents, TLSError>
    }

    private let settings: Settings
    private let state: Mutex<State>

    /// Reads the files.
    package init(_ settings: Settings) throws(TLSError) {
        self.settings = settings
        let contents = try TLSContext.read(settings)
        state = Mutex(
            State(credentials: try Credentials(settings, contents), lastRead: .success(contents)))
    }

    var credentials: Credentials { state.withLock { $0.credentials } }

    /// This side's certificate; nil if there is none.
    package var certificate: Certificate? { credentials.certificate }

    /// Reads the files again.
    ///
    /// - Returns: Whether the files have changed since the last call.
    /// - Throws: If the changed files cannot be used, for example because the certificate was
    ///   replaced and its key was not replaced yet. The earlier content stays in use. The error is
    ///   thrown only once for the same content.
    package func reload() throws(TLSError) -> Bool {
        let read = Result { () throws(TLSError) in try TLSContext.read(settings) }
        guard state.withLock({ exchange(&$0.lastRead, with: read) }) != read else { return false }
        let credentials = try Credentials(settings, read.get())
        state.withLock { $0.credentials = credentials }
        return true
    }

    private static func read(_ settings: Settings) throws(TLSError) -> Contents {
        var contents = Contents()
        for file in settings.files { contents[file.path] = try file.read() }
        return contents
    }
}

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
        var credentials: TLSCredentials
        /// What the last attempt has read, even if it could not be used.
        var lastRead: Result<Contents, TLSError>
        var isLastUnused: Bool = false
        /// What `lastRead` contains, while the caller's check refuses it.
        var refused: TLSCredentials?
    }

    private let settings: Settings
    private let state: Mutex<State>
    let rules: PeerRules?

    /// Reads the files.
    package init(_ settings: Settings, rules: PeerRules? = nil) throws(TLSError) {
        self.settings = settings
        self.rules = rules
        let contents = try TLSContext.read(settings)
        state = Mutex(
            State(credentials: try TLSCredentials(settings, contents), lastRead: .success(contents))
        )
    }

    private init(_ settings: Settings, _ state: State) {
        self.settings = settings
        rules = nil
        self.state = Mutex(state)
    }

    /// Uses the certificate of another context, until `reload` can use the files of `settings`.
    package convenience init(_ settings: Settings, borrowingFrom other: TLSContext) {
        let unread = TLSError("the files were not read yet")
        self.init(
            settings,
            State(credentials: other.credentials, lastRead: .failure(unread), isLastUnused: true))
    }

    var credentials: TLSCredentials { state.withLock { $0.credentials } }

    /// This side's certificate; nil if there is none.
    package var certificate: Certificate? { credentials.certificate }

    /// Each certificate of a trust store, as PEM.
    package static func authorities(in file: KeyFile) throws(TLSError) -> [[UInt8]] {
        let credentials = try TLSContext(Settings(authorities: file)).credentials
        defer { withExtendedLifetime(credentials) {} }
        return try credentials.authorities()
    }

    /// Whether the files have changed, and the earlier content is still in use.
    package var hasUnusedChange: Bool { state.withLock { $0.isLastUnused } }

    /// The certificate in the files, while the check of `reload` refuses it.
    package var refusedCertificate: Certificate? { state.withLock { $0.refused?.certificate } }

    /// Reads the files again.
    ///
    /// - Parameter objection: Why a context with the new content must not be used. Each later call
    ///   asks again, because the validity of certificates depends on the time.
    /// - Returns: Whether new content is in use now.
    /// - Throws: If the changed files cannot be used, for example because the certificate was
    ///   replaced and its key was not replaced yet. The earlier content stays in use. The error is
    ///   thrown only once for the same content.
    package func reload(unless objection: (TLSContext) -> String? = { _ in nil }) throws(TLSError)
        -> Bool
    {
        let read = Result { () throws(TLSError) in try TLSContext.read(settings) }
        let (isNew, refused) = state.withLock { state in
            let isNew = exchange(&state.lastRead, with: read) != read
            if isNew { (state.isLastUnused, state.refused) = (true, nil) }
            return (isNew, state.refused)
        }
        guard let credentials = isNew ? try TLSCredentials(settings, read.get()) : refused else {
            return false
        }
        let new = State(credentials: credentials, lastRead: read)
        if let reason = objection(TLSContext(settings, new)) {
            state.withLock { $0.refused = credentials }
            if isNew { throw TLSError(reason) }
            return false
        }
        state.withLock { $0 = new }
        return true
    }

    private static func read(_ settings: Settings) throws(TLSError) -> Contents {
        var contents = Contents()
        for file in settings.files { contents[file.path] = try file.read() }
        return contents
    }
}

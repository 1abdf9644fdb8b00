import Access
package import Logging
package import Settings
import Storage
package import TLS
import Text

/// Reads the files with keys, passwords and tokens that the settings name.
package enum SecretFiles {
    package static func file(_ store: Configuration.Store) throws -> KeyFile? {
        let stored = try store.passwordPath.map(password(in:))
        return store.path.map { KeyFile($0, password: stored ?? store.password) }
    }

    package static func content(of path: String) throws -> [UInt8] {
        guard let content = try PosixDisk().content(of: path) else {
            throw SetUpError("\(path) does not exist")
        }
        return content
    }

    /// The first line of a file, with its blanks.
    package static func password(in path: String) throws -> String {
        let line = TextDecoder.lines(of: try content(of: path)).first ?? []
        if let error = EncodingError(in: line) { throw SetUpError("\(path) \(error)") }
        return String(decoding: line, as: UTF8.self)
    }

    /// The administrator's token: `http.token`, or else the first line of `dataDir/admin-token`.
    /// The first start writes a random token to this file.
    ///
    /// - Returns: Nil if the file cannot be used. The node must start anyway, even on a full disk.
    package static func adminToken(_ configuration: Configuration, logger: Logger) -> String? {
        if let token = configuration.http.token { return token }
        let path = configuration.dataDirectory + "/admin-token"
        let disk = PosixDisk()
        do {
            if let content = try disk.content(of: path) {
                return try ValueFormat<String>.token(TextDecoder.value(in: content))
            }
            let token = newSecret()
            try disk.replaceContent(of: path, with: Array((token + "\n").utf8))
            try disk.syncDirectory(configuration.dataDirectory)
            logger.info("the administrator's token is in \(path)")
            return token
        } catch {
            let reason = (error as? BadValue)?.problem ?? "\(error)"
            logger.warning("there is no administrator's token: \(path): \(reason)")
            return nil
        }
    }
}

import Commands
import Jute
import Storage

/// The node that the Debian package runs.
enum InstalledService {
    private static let folder: String = "/etc/aviary"

    /// Nil unless the node runs, and this user may read its data directory.
    @Sendable static func connection() -> Connection? {
        // Each failure means that there is no such node, so the usual address applies.
        guard let draft = try? Draft(file: folder + "/aviary.cfg", environment: [:], arguments: []),
            case let data = absolute(draft.configuration.dataDirectory),
            (try? PosixDisk().isLocked("\(data)/\(FileNames.version)/\(FileNames.lock)")) == true
        else { return nil }
        return connection(to: draft.configuration)
    }

    static func connection(to configuration: Configuration) -> Connection {
        let http = configuration.http
        let host = ["0.0.0.0", "::"].contains(http.address.host) ? "localhost" : http.address.host
        let scheme = http.certificate == nil ? "http" : "https"
        var connection = Connection(variables: [:])
        connection.endpoints = "\(scheme)://\(HostPort(host: host, port: http.address.port))"
        connection.cacert = http.clientAuthorities.map(absolute)
        connection.token = http.token ?? "@\(absolute(configuration.dataDirectory))/admin-token"
        return connection
    }

    private static func absolute(_ path: String) -> String {
        path.hasPrefix("/") ? path : folder + "/" + path
    }
}

import AviaryKit
import Basics
import Commands
import Foundation
package import Settings
import Storage

/// Finds the node that the Debian package or a container runs, or the one in a folder of `aviary init --dir`.
package struct InstalledService: LocalNodes {
    package static let folder: String = "/etc/aviary"
    static let dataFolder: String = "/var/lib/aviary"
    static let backupFolder: String = "/var/backups/aviary"

    /// Whether root works with the package's service, which does not see this process's variables.
    static var isInCharge: Bool {
        geteuid() == 0 && Systemd.isRunning && access(folder + "/aviary.cfg", F_OK) == 0
    }

    package init() {}

    func connection(in folder: String?, anyService: Bool) throws(AviaryError) -> ConnectionSettings?
    {
        let volume = folder == nil && !Self.isInCharge ? ContainerVolume() : nil
        let home = folder ?? volume?.folder ?? Self.folder
        let file = home + "/aviary.cfg"
        var draft: ConfigurationDraft
        do {
            draft =
                try
                (volume == nil
                ? ConfigurationDraft(file: file, environment: [:], arguments: [])
                : ContainerVolume.draft())
        } catch {
            // Without the package, the usual address applies.
            if folder == nil { return nil }
            throw AviaryError(.usage, "\(error)")
        }
        var configuration = draft.configuration
        if volume != nil {
            configuration.dataDirectory = absolutePath(configuration.dataDirectory)
        } else if folder == nil {
            configuration.dataDirectory = Self.absolute(configuration.dataDirectory)
        }
        let data = configuration.dataDirectory
        // The lock cannot be examined if the folder is missing, or belongs to another user.
        let isRunning =
            (try? PosixDisk().isLocked("\(data)/\(FileNames.version)/\(FileNames.lock)")) == true
        if let lack = configuration.lackOfData {
            let waiting =
                "this node is no member at present. `aviary health` and its log say what it waits for"
            throw AviaryError(
                .unavailable, configuration.ensemble.declared.isEmpty ? lack : waiting)
        }
        guard configuration.ensemble.isManaged else {
            // A running node has settings that this file lacks.
            if !isRunning, let reason = configuration.reasonToStandBy {
                throw AviaryError(.unavailable, reason)
            }
            if folder != nil {
                throw AviaryError(
                    .usage,
                    "\(file) was not made by `aviary init` or `aviary join`; use --endpoints")
            }
            // Root's commands go to this node by default, and root is not its user.
            let isRootsDefault =
                Self.isInCharge && configuration.isPrivate
                && configuration.http.address == ConfigurationDraft().configuration.http.address
            return (anyService || isRootsDefault) && isRunning
                ? Self.connection(to: configuration) : nil
        }
        if !isRunning {
            draft.finish()
            if let lack = draft.configuration.lackOfAddress(file: file) {
                throw AviaryError(.unavailable, lack)
            }
        }
        var connection = Self.connection(to: configuration)
        if access(data, X_OK) != 0 {
            // Other users of this machine need a token of their own.
            (connection.token, connection.cacert) = (nil, home + "/ca.pem")
        } else {
            connection.memberFile = MemberFiles(in: data).certificate
        }
        return connection
    }

    /// Where the programs of its own machine reach a node.
    package static func url(of configuration: Configuration) -> String {
        let http = configuration.http
        let host = ["0.0.0.0", "::"].contains(http.address.host) ? "localhost" : http.address.host
        let isManaged = configuration.ensemble.isManaged
        let scheme = http.certificate == nil && !isManaged ? "http" : "https"
        return "\(scheme)://\(HostPort(host: host, port: http.address.port))"
    }

    static func connection(to configuration: Configuration) -> ConnectionSettings {
        let http = configuration.http
        let isManaged = configuration.ensemble.isManaged
        var connection = ConnectionSettings(variables: [:])
        connection.endpoints = url(of: configuration)
        connection.cacert =
            (isManaged
            ? MemberFiles(in: configuration.dataDirectory).authority.path("ca.pem")
            : http.clientAuthorities).map(absolute)
        connection.token = http.token ?? "@\(absolute(configuration.dataDirectory))/admin-token"
        return connection
    }

    private static func absolute(_ path: String) -> String {
        path.hasPrefix("/") ? path : folder + "/" + path
    }
}

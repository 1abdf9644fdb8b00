import Basics
import Foundation
package import Settings
import Storage
import TLS
import Zab

/// Recognizes a managed member whose configuration no longer says so, as after `apt purge` and a new
/// installation. It would serve its data without TLS, and its clients and members could not reach it.
struct LostSettings {
    private let configuration: Configuration
    private let files: MemberFiles
    private let markers: MarkerFiles

    init(_ configuration: Configuration) {
        self.configuration = configuration
        files = MemberFiles(in: configuration.dataDirectory)
        markers = MarkerFiles(configuration.folders, on: files.disk)
    }

    /// Why the node must not start, and what to do; nil if it may.
    var obstacle: String? {
        do {
            guard try isFormerMember(), try configuration.isPrivate || wouldLackTLS() else {
                return nil
            }
            if let removal = try files.removalReason() { return removal.description }
            return advice(adding: try missingValues())
        } catch {
            return configuration.isPrivate ? advice(adding: [:]) + ". Also: \(error)" : nil
        }
    }

    /// Whether the node would be refused for its plain connections to other machines.
    private func wouldLackTLS() throws -> Bool {
        guard !configuration.quorumTLS.isOn, !configuration.quorumTLS.isInsecure else {
            return false
        }
        let saved = try SavedMembers(in: files.directory, on: files.disk)
        let servers: [Server] = Membership(ifValid: saved?.committed)?.servers ?? []
        return servers.contains { !$0.quorumAddress.isLoopback }
    }

    /// Whether the folder has a member's certificate and data, but the node is not managed.
    func isFormerMember() throws -> Bool {
        // A user who cannot see this file cannot open the data either.
        guard !configuration.ensemble.isManaged, access(files.certificate, F_OK) == 0 else {
            return false
        }
        return try !DataLocation(configuration.folders, on: files.disk).isEmpty
            || markers.missingLogFolder() != nil
    }

    /// The settings of the set-up that the files still tell, and that the configuration lacks.
    func missingValues() throws -> [String: String] {
        var values: [String: String] = [:]
        values["cluster.id"] = try markers.clusterName()
        values["dataLogDir"] = try markers.missingLogFolder()
        values["backup.directory"] = backupFolder
        if let saved = try SavedMembers(in: files.directory, on: files.disk) {
            let own = try Server(id: 1, parsing: saved.own)
            if !own.quorumAddress.isLoopback,
                ContainerVolume() != nil || PortCheck.resolvesToLoopback(own.host)
                    || PortCheck.isForeign(own.host)
            {
                values["http.address"] = "0.0.0.0"
                values["quorumListenOnAllIPs"] = "true"
            } else {
                values["http.address"] = own.host
            }
            // Without its aliases, the node would sign a certificate that their clients refuse.
            let implied: [String] = [own.host, "localhost", "127.0.0.1", "::1"]
            let aliases: [String] =
                try files.ownCertificate()?.hosts.filter { !implied.contains($0) } ?? []
            values["http.hosts"] = aliases.isEmpty ? nil : aliases.joined(separator: ",")
        }
        return values.filter { configuration.texts[$0.key] == nil }
    }

    /// The folder that the set-up has made for backups, if it exists.
    private var backupFolder: String? {
        let data = URL(fileURLWithPath: absolutePath(files.directory))
        var places: [String] = [data.path + "/backups"]
        if data.path == InstalledService.dataFolder { places.append(InstalledService.backupFolder) }
        if data.lastPathComponent == "data" {
            places.append(data.deletingLastPathComponent().path + "/backups")
        }
        return places.first { access($0, F_OK) == 0 }
    }

    private func advice(adding values: [String: String]) -> String {
        let lines: [String] = ["cluster.managed=true"] + values.sorted(by: <).map { "\($0)=\($1)" }
        let replaced: [String] = configuration.texts.keys.filter(ConfigurationKey.isManaged)
            .sorted()
        let removal: String = replaced.isEmpty ? "" : "Remove \(replaced.joined(separator: ", ")). "
        return """
            \(files.directory) has the secured data of a member, but the configuration lacks the lines of its set-up, so \
            this node serves no clients. Nothing is lost. Add these lines to aviary.cfg: \
            \(lines.map { "`\($0)`" }.joined(separator: " ")). \(removal)Also add the settings that you had chosen \
            yourself, such as http.port. Then restart the node
            """
    }
}

extension Configuration {
    /// Why `aviary serve` waits for an operator. The commands that set a node up ask only for
    /// `lackOfData`, because they write the lost settings themselves.
    package var reasonToStandBy: String? {
        lackOfData ?? LostSettings(self).obstacle
    }
}

import Basics
import Glibc
import Pipeline
package import Storage
import Zab

extension Configuration {
    /// The names in a managed member's certificate.
    package var certifiedHosts: [String] {
        let all =
            [me?.host, http.address.host].compactMap(\.self) + gateway.hosts + [
                "localhost", "127.0.0.1", "::1",
            ]
        return all.map { $0.lowercased() }.reduce(into: []) {
            if !($0 + ["0.0.0.0", "::"]).contains($1) { $0.append($1) }
        }
    }

    /// Whether the node is on loopback, and has no setting for access. Its own user is then an
    /// administrator.
    package var isPrivate: Bool {
        http.address.isLoopback && http.tokensFile == nil && http.anonymous == nil
            && http.token == nil && http.clientAuthorities == nil
    }

    /// Where other machines reach a managed member.
    package var memberURL: String {
        let host = ["0.0.0.0", "::"].contains(http.address.host) ? me?.host : nil
        return "https://\(HostPort(host: host ?? http.address.host, port: http.address.port))"
    }

    /// What the access list tells new and restored members. They only warn of ports that they lack.
    package var ensembleSettings: [String: String] {
        texts.filter {
            ConfigurationKey.isShared($0.key) || ConfigurationKey.clientPorts.contains($0.key)
        }
    }

    /// The folders of the data, also for a draft that is not finished.
    package var folders: DataDirectory.Configuration {
        .init(
            dataDirectory: dataDirectory,
            logDirectory: texts["dataLogDir"] == nil ? nil : separateLogDirectory)
    }

    /// The folder of the logs; nil if it is the same folder as the data directory, even if the two
    /// paths differ.
    package var separateLogDirectory: String? {
        let paths = [dataDirectory, dataLogDirectory].map { path in
            path.last == "/" ? path : path + "/"
        }
        var folders = [stat(), stat()]
        let exist = stat(paths[0], &folders[0]) == 0 && stat(paths[1], &folders[1]) == 0
        let isSame =
            exist && folders[0].st_dev == folders[1].st_dev
            && folders[0].st_ino == folders[1].st_ino
        return paths[0] == paths[1] || isSame ? nil : dataLogDirectory
    }
}

import Foundation
package import Settings

/// The folder in `AVIARY_DATA_DIR`, which a container's image sets. After a set-up, this folder also has
/// the node's configuration, as a folder of `--dir` does.
package struct ContainerVolume {
    private static let variable: String = "AVIARY_DATA_DIR"

    package let folder: String

    package init?(environment: [String: String] = ProcessInfo.processInfo.environment) {
        guard let path = environment[Self.variable], !path.isEmpty else { return nil }
        folder = absolutePath(path)
    }

    /// Whether the volume has what an operator copies back for a restore.
    package var awaitsRestore: Bool {
        ["/ca/ca.key", "/backups"].allSatisfy { access(folder + $0, F_OK) == 0 }
    }

    static func otherVariables(
        in environment: [String: String] = ProcessInfo.processInfo.environment
    ) -> [String: String] {
        environment.filter { $0.key != variable }
    }

    /// The settings of the node that `aviary serve` would run with these arguments.
    package static func draft(
        file: String? = nil, arguments: [String] = [],
        environment: [String: String] = ProcessInfo.processInfo.environment
    ) throws(ConfigurationError) -> ConfigurationDraft {
        guard
            let saved = ContainerVolume(environment: environment).map({ $0.folder + "/aviary.cfg" }
            ),
            file.map(absolutePath) ?? saved == saved, access(saved, F_OK) == 0,
            try ConfigurationDraft(file: saved, environment: [:], arguments: []).configuration
                .ensemble.isManaged
        else {
            return try ConfigurationDraft(
                file: file, environment: environment, arguments: arguments)
        }
        // The file's `dataDir` may be a folder below the volume.
        return try ConfigurationDraft(
            file: saved, environment: otherVariables(in: environment),
            arguments: arguments)
    }
}

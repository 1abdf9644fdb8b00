/// Where a member's data are.
package struct DataFolders: Sendable {
    /// The settings `dataDir` and `dataLogDir`.
    let dataDirectory: String
    let logDirectory: String
    /// The `version-2` folder of snapshots and epochs.
    let snapshots: String
    /// The `version-2` folder of the logs.
    let logs: String

    init(_ configuration: DataDirectory.Configuration) {
        dataDirectory = configuration.dataDirectory
        logDirectory = configuration.logDirectory ?? dataDirectory
        snapshots = dataDirectory + "/" + FileNames.version
        logs = logDirectory + "/" + FileNames.version
    }

    var areSeparate: Bool { snapshots != logs }
    var all: [String] { areSeparate ? [snapshots, logs] : [snapshots] }
}

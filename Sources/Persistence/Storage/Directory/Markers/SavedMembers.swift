import Jute

/// The file `aviary.members`: the members of the ensemble, after they were changed at run time.
///
/// The file is in `dataDir`, beside `myid`, and not in `version-2`. So a member whose data were
/// removed still knows the other members. Its configuration may list only itself, and it would then
/// begin a new ensemble.
package struct SavedMembers: Equatable, Sendable {
    /// The text of the newest committed membership.
    package var committed: [UInt8]
    /// The text of a newer membership that a leader has announced; empty if there is none.
    package var announced: [UInt8]
    /// The text after `server.N=` with which this node has run. The members may have another one.
    package var own: String

    package init(committed: [UInt8], announced: [UInt8] = [], own: String) {
        self.committed = committed
        self.announced = announced
        self.own = own
    }

    /// Reads the file; nil if it does not exist. Its lines have commas instead of newlines.
    ///
    /// - Throws: `.damagedFile`, `.disk`.
    package init?(in dataDirectory: String, on disk: any Disk) throws(StorageError) {
        let path = dataDirectory + "/" + FileNames.members
        guard let content = try disk.content(of: path) else { return nil }
        guard let text = ChecksummedText(content), let committed = text["committed"] else {
            throw .damagedFile(path: path, problem: "it is damaged: run aviary join again")
        }
        self.init(
            committed: Array(committed.utf8), announced: Array((text["announced"] ?? "").utf8),
            own: text["own"] ?? "")
    }

    /// Replaces the file. Durable on return.
    ///
    /// - Throws: `.disk`.
    package func save(in dataDirectory: String, on disk: any Disk) throws(StorageError) {
        func oneLine(_ text: [UInt8]) -> String {
            String(decoding: text.map { $0 == 0x0A ? UInt8(ascii: ",") : $0 }, as: UTF8.self)
        }
        try disk.write(
            values: ["committed": oneLine(committed), "announced": oneLine(announced), "own": own],
            as: FileNames.members, in: dataDirectory)
    }
}

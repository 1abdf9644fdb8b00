import Commands
import DataTools
import Foundation
import Jute
import Storage
import TLS
import Zab

/// What a set-up command was asked to do, and what the rest of its steps need.
package struct SetUpRecord: Codable, Equatable, Sendable {
    enum Command: String, Codable, Sendable {
        case initialize = "init"
        case join, restore
    }

    let command: Command
    /// The arguments by which the command recognizes its own repetition.
    var request: [String: String] = [:]
    /// The zxid of a restore's source.
    var restoredZxid: String?
    /// The members that must not run during a restore, as `server.N=…`.
    var oldMembers: [String] = []
    /// The fingerprints of their keys, and the certificates of their CAs. Version 0.9 has neither field.
    var oldKeys: [String]?
    var oldAuthorities: [String]?
    var isDrill: Bool = false
    var id: PeerID = 1
    /// In milliseconds since 1970. It names the folder in `set-aside`.
    var time: Int64 = 0
    var logDirectory: String?
    /// The id of the history that goes on after a restore.
    var history: UInt64?
    /// True if the old files have writes that the new state lacks. Version 0.5 has no such field.
    var losesWrites: Bool?
    /// Whether the old files are set aside, so that all files in their places are new ones.
    var hasSetAside: Bool = false
}

/// The files that a set-up gives to a node's data directory.
package struct SetUpContent {
    let members: Membership
    let own: Server
    let authority: CertificateAuthority.Pair
    let hosts: [String]
    var generation: Int = 1
    var family: Set<String> = []
    /// A PEM file with the member's key; nil for a new key.
    var key: [UInt8]?
    /// See `SetUpRecord.losesWrites`.
    var losesWrites: Bool = false
    /// Further PEM files, by name.
    var bundles: [String: [UInt8]] = [:]
    var state: (restoration: Restoration, values: [(ZnodePath, [UInt8])])?
}

/// Changes a data directory so that an interruption leaves the old node, or a set-up that can be finished.
///
/// - Source: docs/internals/trust.md, "Interrupted commands".
package struct SetUpJournal {
    private let files: MemberFiles
    private let staged: MemberFiles

    private static let pendingName: String = "set-up.pending"
    private static let doneName: String = "set-up.done"

    package init(_ files: MemberFiles) {
        self.files = files
        staged = MemberFiles(in: files.directory + "/set-up", on: files.disk)
    }

    private var disk: any Disk { files.disk }
    private var stagedState: String { staged.directory + "/state" }
    private func path(_ name: String) -> String { files.directory + "/" + name }

    /// The set-up that is decided, but not finished.
    package func pending() throws -> SetUpRecord? { try read(Self.pendingName) }

    /// The last finished set-up; nil if version 0.4 has done it.
    package func finished() throws -> SetUpRecord? { try read(Self.doneName) }

    /// Keeps a second command out, until the result is released.
    func lock() throws -> any DiskLock {
        do throws(StorageError) {
            return try disk.lock(path("set-up.lock"))
        } catch {
            guard error.reason == .locked else { throw error }
            throw SetUpError("another command is setting up \(files.directory)")
        }
    }

    package func isLocked() throws -> Bool { try disk.isLocked(path("set-up.lock")) }

    /// Writes all new files beside the old ones. The last step decides the set-up.
    func stage(_ content: SetUpContent, for record: SetUpRecord) throws {
        guard try pending() == nil else {
            throw SetUpError("another command is setting up \(files.directory)")
        }
        var record = record
        if content.losesWrites { record.losesWrites = true }
        do {
            try removeStaged()
            try staged.save(content.authority)
            try staged.signCertificate(
                for: content.hosts, generation: content.generation, family: content.family,
                keyOf: content.key)
            try staged.save(content.members, own: content.own)
            for (name, bundle) in content.bundles {
                try disk.write(bundle, as: name, in: staged.directory)
            }
            if let state = content.state {
                record.history = try withElapsedTime("writing the state") {
                    try replacement(record).stage(
                        state.restoration, setting: state.values, in: stagedState)
                }
            }
            try save(record)
        } catch {
            // On a full disk, the old node needs this space.
            if try pending() == nil { try removeStaged() }
            throw error
        }
    }

    /// Moves the files of the pending set-up into their places. Each step can be repeated.
    ///
    /// - Parameter mayStart: False leaves the members out, for a node that another set-up changes next.
    /// - Returns: The folder with the earlier state; nil if there was none.
    /// - Throws: The errors of the disk.
    @discardableResult
    func finish(mayStart: Bool = true) throws -> String? {
        guard var record = try pending() else { return nil }
        let replacement = replacement(record)
        if !record.hasSetAside {
            if record.command != .initialize {
                try replacement.setStateAside(keepingHistory: record.history != nil)
            }
            if record.losesWrites == true, try disk.exists(replacement.setAside.path) {
                try disk.write([], as: LostWrites.markName, in: replacement.setAside.path)
            }
            // This may be the only copy of an earlier CA.
            let keys = try [files, staged].map { try disk.content(of: $0.authority.path("ca.key")) }
            if keys[0] != keys[1] { try replacement.setAside.take("ca") }
            record.hasSetAside = true
            try save(record)
        }
        if record.command == .restore {
            try replacement.install(from: stagedState, as: record.id, history: record.history)
        } else if record.command == .initialize, DataLocation(folders(record), on: disk).isEmpty {
            try disk.write([], as: FileNames.initialize, in: record.logDirectory ?? files.directory)
        }
        try moveFiles(from: staged.authority.directory, to: files.authority.directory)
        try moveFiles(from: staged.directory, to: files.directory, except: ["ca", "state"])
        if !mayStart { try MarkerFiles(folders(record), on: disk).members.remove() }
        try disk.rename(path(Self.pendingName), to: path(Self.doneName))
        try disk.syncDirectory(files.directory)
        try removeStaged()
        return try disk.exists(replacement.setAside.path + "/" + FileNames.version)
            ? replacement.setAside.path : nil
    }

    private func folders(_ record: SetUpRecord) -> DataDirectory.Configuration {
        .init(dataDirectory: files.directory, logDirectory: record.logDirectory)
    }

    private func replacement(_ record: SetUpRecord) -> DataReplacement {
        DataReplacement(in: folders(record), now: record.time, on: disk)
    }

    private func moveFiles(from source: String, to target: String, except folders: [String] = [])
        throws
    {
        try disk.makeDirectory(target)
        for name in try disk.names(in: source) where !folders.contains(name) {
            try disk.rename(source + "/" + name, to: target + "/" + name)
        }
        for changed in [target, source] { try disk.syncDirectory(changed) }
    }

    private func removeStaged() throws {
        let folders = [
            stagedState + "/" + FileNames.version, stagedState, staged.authority.directory,
            staged.directory,
        ]
        for folder in folders where try disk.exists(folder) {
            for name in try disk.names(in: folder) { try disk.remove(folder + "/" + name) }
            try disk.syncDirectory(folder)
            try disk.remove(folder)
        }
    }

    private func save(_ record: SetUpRecord) throws {
        try disk.write(
            Array(try JSONEncoder().encode(record)), as: Self.pendingName, in: files.directory)
    }

    private func read(_ name: String) throws -> SetUpRecord? {
        guard let content = try disk.content(of: path(name)) else { return nil }
        do {
            return try JSONDecoder().decode(SetUpRecord.self, from: Data(content))
        } catch {
            throw SetUpError("\(path(name)) is damaged; move it away, and run the command again")
        }
    }
}

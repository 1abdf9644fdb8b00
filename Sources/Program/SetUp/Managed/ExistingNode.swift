import Basics
import Commands
import Foundation
import Settings
import Storage
import TLS
import Text
package import Zab

/// What `init`, `join` and `restore` find: the node's home, its present settings, and the operator's flags.
package struct ExistingNode {
    let home: NodeHome
    /// The settings that were given as flags.
    let stated: [String: String]
    let lines: [[UInt8]]
    /// The file with the flags. It is not finished, because the node may be unable to start.
    let draft: ConfigurationDraft

    package init(dir: String?, flags: [String]) throws {
        let given = try ConfigurationDraft(file: nil, environment: [:], arguments: flags)
        if let problem = given.problems.first { throw problem }
        var stated = given.configuration.texts
        for (name, value) in stated.sorted(by: <) {
            let (key, flag) = (ConfigurationDraft.key(name), ConfigurationKey.flag(of: name))
            if ConfigurationKey.isManaged(name)
                || ["cluster.managed", "cluster.declared"].contains(name)
            {
                throw SetUpError("\(flag): this command sets up the members and TLS itself")
            }
            if key?.isSecret == true {
                throw SetUpError("\(flag): every user could read this secret in the configuration")
            }
            if key?.isPath == true { stated[name] = absolutePath(value) }
        }
        if dir == nil, try DeclaredSettings(ContainerVolume.draft()) != nil {
            throw SetUpError(
                "this node has cluster.declared, so it founds or joins its ensemble by itself")
        }
        try self.init(NodeHome(dir: dir), stated: stated)
    }

    /// A declared member, which has no file that a set-up may change.
    init(_ declaration: DeclaredSettings) throws {
        home = try NodeHome(dir: declaration.files.directory)
        stated = [:]
        lines = []
        draft = declaration.draft
    }

    private init(_ home: NodeHome, stated: [String: String]) throws {
        self.home = home
        self.stated = stated
        lines = access(home.file, F_OK) == 0 ? try textLines(of: home.file) : []
        var draft = ConfigurationDraft()
        draft.read(PropertiesFile(lines: lines), named: home.file)
        try draft.read(arguments: stated.map { "\(ConfigurationKey.flag(of: $0))=\($1)" })
        if let problem = draft.problems.first { throw problem }
        // A configuration without this key has its data in the default folder.
        let isNew =
            draft.origins["dataDir"] == nil && access(draft.configuration.dataDirectory, F_OK) != 0
            || lines.isEmpty && stated["dataDir"] == nil
        draft.configuration.dataDirectory =
            isNew ? home.dataFolder : absolutePath(draft.configuration.dataDirectory)
        self.draft = draft
    }

    var configuration: Configuration { draft.configuration }
    var directory: String { configuration.dataDirectory }
    var files: MemberFiles { MemberFiles(in: directory) }

    var journal: SetUpJournal { SetUpJournal(files) }

    /// The node after an interrupted set-up was finished. The node can then start only if `command` is
    /// the one that was interrupted.
    func resumed(by command: SetUpRecord.Command) async throws -> ExistingNode {
        guard let pending = try journal.pending() else { return self }
        let name = "`aviary \(pending.command.rawValue)`"
        guard command == pending.command || command != .initialize else {
            throw SetUpError("\(name) was interrupted here; run it again")
        }
        let place = try await home.stop(in: directory) {
            try Installation(home, dataDirectory: directory).resume(
                mayStart: command == pending.command)
        }
        printAndFlush(
            "Finished an interrupted \(name)."
                + (place.map { " The earlier data are in \($0)." } ?? ""))
        return try ExistingNode(home, stated: stated)
    }

    /// Whether the node runs, and has a quorum within five seconds.
    func isServing() async throws -> Bool {
        guard try home.isRunning(in: directory) else { return false }
        // Any failure of these requests means no.
        return
            (try? await JoinProgress(
                at: InstalledService.connection(to: configuration), timeout: .seconds(5))) != nil
    }

    /// Whether the configuration file has all settings that were given as flags.
    var hasStatedSettings: Bool {
        let saved = PropertiesFile(lines: lines).lines
        return stated.allSatisfy { name, value in
            saved.contains { $0.key == name && $0.value == value }
        }
    }

    /// The port for ZooKeeper's clients at the end of this node's server line.
    func clientAddress(at host: String) -> HostPort? {
        let lines = draft.lines.servers.values.sorted { $0.id < $1.id } + servers
        let id = own?.id
        return lines.filter { id == nil ? $0.host == host : $0.id == id }.compactMap(
            \.clientAddress
        ).first
    }

    /// Whether it is a managed node that could start.
    var isComplete: Bool { configuration.ensemble.isManaged && configuration.lackOfData == nil }

    /// The saved members, or else those of the lines `server.N`. A damaged file counts as none.
    package var servers: [Server] {
        Membership(ifValid: (try? SavedMembers(in: directory, on: PosixDisk()))?.committed)?.servers
            ?? configuration.ensemble.membersFile.flatMap {
                Membership(ifValid: try? PosixDisk().content(of: $0))
            }?.servers
            ?? Array(draft.lines.servers.values)
    }

    /// Its own entry among them, or the one that it had until it was removed.
    var own: Server? {
        guard let id = try? draft.givenServerID() else { return nil }
        let saved = try? SavedMembers(in: directory, on: PosixDisk())
        return servers.first { $0.id == id }
            ?? saved.flatMap { try? Server(id: id, parsing: $0.own) }
    }

    /// The certificate of each CA that this node has had as a managed member, as PEM.
    func earlierAuthorities() throws -> [[UInt8]] {
        let disk = PosixDisk()
        let aside = directory + "/set-aside"
        // The public copy outlasts an emptied disk.
        var paths =
            [files.authority.path("ca.pem")]
            + (configuration.ensemble.isManaged ? [home.publicCertificate] : [])
        if try disk.exists(aside) {
            paths += try disk.names(in: aside).filter { Int64($0) != nil }.map {
                "\(aside)/\($0)/ca/ca.pem"
            }
        }
        return try paths.compactMap(disk.content).map(PEM.publicPart)
    }

    /// The data, for reading; nil if there are none.
    func data() throws -> DataDirectory? {
        let location = DataLocation(configuration.folders, on: PosixDisk())
        if let problem = location.problems.first { throw SetUpError(problem) }
        return location.isEmpty
            ? nil : try DataDirectory(configuration.folders, on: PosixDisk(), readOnly: true)
    }
}

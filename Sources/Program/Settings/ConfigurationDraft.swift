import Basics
import Foundation
package import Jute
import Pipeline
import Storage
import Text
package import Zab

/// A configuration that is being read. Some values can only be computed or checked when all keys
/// have been read.
package struct ConfigurationDraft {
    package var configuration = Configuration()
    package var lines = MembershipLines()
    /// Where the value of each key comes from, for error messages. If a key has several values,
    /// this is the origin of the value that is used.
    package var origins: [String: String] = [:]
    package var warnings: [String] = []
    package var problems: [ConfigurationError] = []
    /// What `~` stands for in a path.
    package var home: String?
    /// Whether the number and the members in the data directory are about to be replaced.
    var isSettingUp: Bool = false

    package init() {}
}

extension ConfigurationDraft {
    /// Completes and checks the configuration, after all values were read.
    ///
    /// - Throws: All problems.
    package mutating func finished() throws(ConfigurationError) -> Configuration {
        finish()
        guard var first = problems.first else { return configuration }
        first.others = Array(problems.dropFirst())
        throw first
    }

    /// Like `finished`, but leaves the problems in `problems`.
    package mutating func finish() {
        if origins["dataLogDir"] == nil {
            configuration.dataLogDirectory = configuration.dataDirectory
        }
        if configuration.ensemble.isManaged { applyManaged() }
        collectProblem { draft throws(ConfigurationError) in try draft.finishSessions() }
        collectProblem { draft throws(ConfigurationError) in try draft.finishEnsemble() }
        finishClientPort()
        checkLifetimes()
        checkSecurity()
        collectProblem { draft throws(ConfigurationError) in try draft.checkWebCertificate() }
        collectProblem { draft throws(ConfigurationError) in try draft.checkOwnPorts() }
    }

    /// Runs a step, and notes its problem, so that one run names all of them.
    package mutating func collectProblem(
        _ step: (inout ConfigurationDraft) throws(ConfigurationError) -> Void
    ) {
        do {
            try step(&self)
        } catch {
            problems.append(error)
        }
    }

    /// Whether a key that begins in one of these ways was refused. Checks that depend on it would
    /// only report the consequences.
    package func hasRefused(_ prefixes: [String]) -> Bool {
        problems.contains { prefixes.contains(where: ($0.key ?? "").hasPrefix) }
    }

    package func error(_ key: String, _ problem: String) -> ConfigurationError {
        ConfigurationError(origin: origins[key], key: key, problem: problem)
    }

    /// `history.retention.time=7` would delete the history after 7 seconds.
    private mutating func checkLifetimes() {
        for name in ["history.retention.time", "idempotency.retention", "http.session.max"] {
            guard let text = configuration.texts[name].map({ TypedValue($0).bare }),
                Duration(lifetime: text) == nil, let origin = origins[name]
            else { continue }
            let problem = error(name, "needs a unit: write \(text)s for seconds, or another one")
            // `init` and `join` of 0.8 have written such values into a member's file.
            if configuration.ensemble.isManaged,
                !["-", "AVIARY_"].contains(where: origin.hasPrefix)
            {
                warnings.append("\(problem)")
            } else {
                problems.append(problem)
            }
        }
    }

    private mutating func finishSessions() throws(ConfigurationError) {
        let tick = configuration.timing.tick
        let (shortest, longest) = ("minSessionTimeout", "maxSessionTimeout")
        if origins[shortest] == nil { configuration.sessions.minimumTimeout = tick * 2 }
        if origins[longest] == nil { configuration.sessions.maximumTimeout = tick * 20 }
        if origins[longest] != nil, origins["http.session.max"] == nil {
            configuration.gateway.maxSessionTimeout = configuration.sessions.maximumTimeout
        }
        guard configuration.sessions.minimumTimeout <= configuration.sessions.maximumTimeout else {
            throw error(
                origins[longest] == nil ? shortest : longest,
                "maxSessionTimeout (20 ticks unless set) must not be below minSessionTimeout")
        }
    }

    /// Like `finished`, for a node that is about to join these members.
    package mutating func finished(
        joining members: Membership, as id: PeerID
    ) throws(ConfigurationError) -> Configuration {
        guard lines.isEmpty, configuration.ensemble.membersFile == nil else {
            throw ConfigurationError(problem: "a node that joins must have no lines server.N")
        }
        try readLines(members.text, from: "the ensemble")
        isSettingUp = configuration.ensemble.isManaged
        configuration.myID = id
        origins["myid"] = origins["myid"] ?? "the ensemble"
        try enableReconfig(because: "a node that joins")
        return try finished()
    }

    private mutating func finishEnsemble() throws(ConfigurationError) {
        let savedLine = isSettingUp ? nil : try readMembersFiles()
        if hasRefused(MembershipLines.families + ["myid", "dataDir"]) { return }
        if try isStandaloneWithoutID() { return }
        do throws(MembershipError) {
            if !lines.isEmpty { configuration.members = try lines.membership() }
        } catch {
            throw self.error(error.key, error.problem)
        }
        let voters = configuration.members.voters.count
        if voters > 0, voters.isMultiple(of: 2), configuration.members.version == .zero {
            warnings.append(
                "\(voters) participants survive no more failures than \(voters - 1) would")
        }
        configuration.myID = try serverID(hasSavedLine: savedLine?.isEmpty == false)
        // If the line cannot be read, the saved members say where this node listens.
        configuration.savedLine = savedLine.flatMap {
            try? Server(id: configuration.myID, parsing: $0)
        }
        guard let me = configuration.me else {
            if !configuration.ensemble.allowsChanges { return }
            throw error(
                "reconfigEnabled",
                """
                needs a line server.N, even for a single node; if this node was added with aviary \
                join, its file aviary.members is missing: run aviary join again
                """)
        }
        if configuration.ensemble.allowsChanges, ["0.0.0.0", "::"].contains(me.host) {
            throw error(
                "server.\(me.id)",
                "must name the host as the other members do; see quorumListenOnAllIPs")
        }
        // A saved line has no role.
        if let peerType = configuration.peerType, configuration.savedLine == nil,
            peerType != me.role
        {
            let problem = "is ignored, because server.\(me.id) has the role \(me.role.rawValue)"
            warnings.append("\(error("peerType", problem))")
        }
    }

    /// A single server line needs no `myid`. As in ZooKeeper, its ports then stay closed.
    private mutating func isStandaloneWithoutID() throws(ConfigurationError) -> Bool {
        guard lines.servers.count == 1, let only = lines.servers.values.first,
            only.role == .participant, configuration.ensemble.mayStandAlone,
            !configuration.ensemble.allowsChanges, try givenServerID() == nil
        else { return false }
        configuration.myID = only.id
        let problem = "is the only server, and there is no myid: this node stands alone"
        warnings.append("\(error("server.\(only.id)", problem))")
        return true
    }

    /// Reads `dynamicConfigFile`. If there are no server lines at all, takes those that the node has
    /// saved.
    ///
    /// - Returns: The node's own saved line, if the saved lines are used.
    private mutating func readMembersFiles() throws(ConfigurationError) -> String? {
        if let path = configuration.ensemble.membersFile {
            for line in try PropertiesFile(reading: path).lines {
                let text = Array("\(line.key)=\(TypedValue(line.value).bare)".utf8)
                let origin = "\(path):\(line.number)"
                collectProblem { draft throws(ConfigurationError) in
                    if let problem = line.problem {
                        throw ConfigurationError(origin: origin, problem: problem)
                    }
                    try draft.readLines(text, from: origin)
                }
            }
            // Static members always have the version 0.
            if !configuration.ensemble.allowsChanges {
                lines.version = .zero
                // ZooKeeper reads the version from a name such as `zoo.cfg.dynamic.100000000`.
                let suffix = path.split(separator: ".").last.flatMap { Int64($0, radix: 16) }
                configuration.fileVersion = Zxid(rawValue: max(0, suffix ?? 0))
            }
        }
        let saved: SavedMembers?
        do throws(StorageError) {
            saved = try SavedMembers(in: configuration.dataDirectory, on: PosixDisk())
        } catch {
            // The node reports all other problems when it opens its data.
            guard case .damagedFile = error, lines.isEmpty else { return nil }
            throw ConfigurationError(problem: "\(error)")
        }
        guard let saved else { return nil }
        let path = configuration.dataDirectory + "/" + FileNames.members
        try enableReconfig(because: path)
        guard lines.isEmpty else {
            if let members = Membership(ifValid: saved.committed) {
                compareLines(with: members, in: path)
            }
            return nil
        }
        configuration.usesSavedMembers = true
        try readLines(saved.committed, from: path)
        return saved.own
    }

    private mutating func compareLines(with saved: Membership, in path: String) {
        guard saved.version > lines.version else { return }
        for server in saved.servers
        where lines.servers[server.id]?.hasAddresses(of: server) == false {
            configuration.hasIgnoredLines = true
            let problem = """
                does not change the members: \(path) has \(server.addresses); see "Changing an address" in \
                docs/appendices/by-hand.md
                """
            warnings.append("\(error("server.\(server.id)", problem))")
        }
    }

    private mutating func readLines(_ text: [UInt8], from origin: String) throws(ConfigurationError)
    {
        do throws(MembershipError) {
            try lines.read(text)
        } catch {
            throw ConfigurationError(origin: origin, key: error.key, problem: error.problem)
        }
    }

    private mutating func enableReconfig(because reason: String) throws(ConfigurationError) {
        guard configuration.ensemble.allowsChanges || origins["reconfigEnabled"] == nil else {
            throw error("reconfigEnabled", "is false, but \(reason) needs true")
        }
        configuration.ensemble.allowsChanges = true
    }

    private var identityPath: String { configuration.dataDirectory + "/" + FileNames.myID }

    /// The value of the key `myid` or of the file `myid`; nil if there is neither.
    package func givenServerID() throws(ConfigurationError) -> PeerID? {
        let stored = isSettingUp ? nil : try Self.storedServerID(identityPath)
        let given = origins["myid"] == nil ? nil : configuration.myID
        if let given, let stored, stored != given {
            throw error("myid", "is \(given), but \(identityPath) says \(stored)")
        }
        return given ?? stored
    }

    private func serverID(hasSavedLine: Bool) throws(ConfigurationError) -> PeerID {
        let members = configuration.members.servers
        guard let id = try givenServerID() else {
            guard members.isEmpty else {
                throw ConfigurationError(
                    origin: identityPath,
                    problem: "is missing; it must contain the number of this server")
            }
            return 1
        }
        // A removed node must be able to start: it may be the only one that knows of its removal.
        guard members.isEmpty || configuration.members[id] != nil || hasSavedLine else {
            let known = members.map { "server.\($0.id)" }.joined(separator: ", ")
            let wasRemoved = configuration.members.version > .zero
            let problem =
                "there is no server.\(id), only \(known)"
                + (wasRemoved ? "; if this node was removed, `aviary join` adds it again" : "")
            guard origins["myid"] == nil else { throw error("myid", problem) }
            throw ConfigurationError(origin: "\(identityPath):1", problem: problem)
        }
        return id
    }

    private static func storedServerID(_ path: String) throws(ConfigurationError) -> PeerID? {
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        let content = Array(try textLines(of: path).joined(separator: [0x0A]))
        let text: String
        do { text = try TextDecoder.value(in: content) } catch {
            throw ConfigurationError(origin: path, problem: error.description)
        }
        do throws(BadValue) {
            return try ValueFormat<PeerID>.id(text)
        } catch {
            throw ConfigurationError(origin: "\(path):1", problem: error.problem)
        }
    }

    /// Checks that this server does not use the same port twice. Port 0 means any free port, so
    /// several keys can have the value 0.
    private func checkOwnPorts() throws(ConfigurationError) {
        var taken: [Int: String] = [:]
        if let me = configuration.me {
            taken = [me.quorumPort: "server.\(me.id)", me.electionPort: "server.\(me.id)"]
        }
        let ports = [
            ("http.port", configuration.http.address.port),
            ("clientPort", configuration.clients.port ?? 0),
            ("secureClientPort", configuration.clients.securePort ?? 0),
        ]
        for (key, port) in ports where port != 0 {
            if let other = taken.updateValue(key, forKey: port) {
                throw error(key, "\(port) is already used by \(other)")
            }
        }
    }
}

import Foundation
import Gateway
import Jute

/// A configuration that is being read. Some values can only be computed or checked when all keys
/// have been read.
struct Draft {
    var configuration = Configuration()
    var members: [PeerID: Configuration.Member] = [:]
    var groups: [Int64: [PeerID]] = [:]
    var weights: [PeerID: Int] = [:]
    /// Where the value of each key comes from, for error messages. If a key has several values,
    /// this is the origin of the value that is used.
    var origins: [String: String] = [:]
    var warnings: [String] = []
}

extension Draft {
    /// Completes and checks the configuration, after all values were read.
    ///
    /// - Throws: An error if the values do not fit together, or do not fit `dataDir/myid`.
    mutating func finished() throws(ConfigurationError) -> Configuration {
        if origins["dataLogDir"] == nil {
            configuration.dataLogDirectory = configuration.dataDirectory
        }
        try finishSessions()
        try finishEnsemble()
        warnOfClientPort()
        try checkSecurity()
        try checkOwnPorts()
        return configuration
    }

    private mutating func warnOfClientPort() {
        var given = ConfigurationKey.clientPort.map(\.name).filter { origins[$0] != nil }
        if let me = configuration.me, me.clientAddress != nil {
            given.append("the client port of server.\(me.id)")
        }
        if given.isEmpty { return }
        warnings.append(
            "\(given.joined(separator: ", ")): Aviary does not serve ZooKeeper's clients yet, "
                + "nothing listens for them")
    }

    func error(_ key: String, _ problem: String) -> ConfigurationError {
        ConfigurationError(origin: origins[key], key: key, problem: problem)
    }

    private mutating func finishSessions() throws(ConfigurationError) {
        let tick = configuration.timing.tick
        let (shortest, longest) = ("minSessionTimeout", "maxSessionTimeout")
        if origins[shortest] == nil { configuration.sessions.minimumTimeout = tick * 2 }
        if origins[longest] == nil { configuration.sessions.maximumTimeout = tick * 20 }
        if origins[longest] != nil, origins["http.session.max"] == nil {
            configuration.gateway.longestSession = configuration.sessions.maximumTimeout
        }
        guard configuration.sessions.minimumTimeout <= configuration.sessions.maximumTimeout else {
            throw error(
                origins[longest] == nil ? shortest : longest,
                "maxSessionTimeout (20 ticks unless set) must not be below minSessionTimeout")
        }
    }

    private mutating func finishEnsemble() throws(ConfigurationError) {
        configuration.ensemble.members = members.values.sorted { $0.id < $1.id }
        try checkMembers()
        configuration.ensemble.hierarchy = try hierarchy()
        configuration.myID = try identity()
        guard let me = configuration.me else { return }
        if let peerType = configuration.peerType, peerType != me.role {
            throw error(
                "peerType",
                "is \(peerType.rawValue), but server.\(me.id) is a \(me.role.rawValue)")
        }
    }

    private mutating func checkMembers() throws(ConfigurationError) {
        let ensemble = configuration.ensemble
        guard let first = ensemble.members.first else { return }
        guard !ensemble.voters.isEmpty else {
            throw error("server.\(first.id)", "at least one server must be a participant")
        }
        var taken: [HostPort: String] = [:]
        for member in ensemble.members {
            let key = "server.\(member.id)"
            for address in [member.quorumAddress, member.electionAddress] {
                if let other = taken.updateValue(key, forKey: address) {
                    throw error(key, "\(address) is already used by \(other)")
                }
            }
        }
        let voters = ensemble.voters.count
        if voters.isMultiple(of: 2) {
            warnings.append(
                "\(voters) participants survive no more failures than \(voters - 1) would")
        }
    }

    /// The groups and weights of a hierarchical quorum; nil if a quorum is a majority.
    ///
    /// - Source: docs/internals/quorum-protocol.md, "Quorums".
    private func hierarchy() throws(ConfigurationError) -> Configuration.Ensemble.Hierarchy? {
        guard !groups.isEmpty else {
            if let id = weights.keys.min() {
                throw error("weight.\(id)", "has no effect without group lines")
            }
            return nil
        }
        let voters = configuration.ensemble.voters.map(\.id)
        var groupOf: [PeerID: Int64] = [:]
        for (group, ids) in groups.sorted(by: { $0.key < $1.key }) {
            for id in ids {
                guard voters.contains(id) else {
                    throw error("group.\(group)", "server.\(id) is not a participant")
                }
                if let other = groupOf.updateValue(group, forKey: id) {
                    throw error("group.\(group)", "server.\(id) is in group.\(other) already")
                }
            }
        }
        for id in voters where groupOf[id] == nil {
            throw error("server.\(id)", "must be in exactly one group")
        }
        for id in weights.keys.sorted() where groupOf[id] == nil {
            throw error("weight.\(id)", "server.\(id) is not a participant")
        }
        let everyWeight = Dictionary(uniqueKeysWithValues: voters.map { ($0, weights[$0] ?? 1) })
        guard everyWeight.values.contains(where: { $0 > 0 }) else {
            throw error(
                "weight.\(voters[0])", "at least one participant must have a weight above 0")
        }
        return .init(groups: groups.mapValues { Set($0) }, weights: everyWeight)
    }

    private func identity() throws(ConfigurationError) -> PeerID {
        let path = configuration.dataDirectory + "/myid"
        let stored = try Self.storedIdentity(path)
        let given = origins["myid"] == nil ? nil : configuration.myID
        if let given, let stored, stored != given {
            throw error("myid", "is \(given), but \(path) says \(stored)")
        }
        let members = configuration.ensemble.members
        guard let id = given ?? stored else {
            guard members.isEmpty else {
                throw ConfigurationError(
                    origin: path, problem: "is missing; it must contain the number of this server")
            }
            return 1
        }
        guard members.isEmpty || configuration.ensemble[id] != nil else {
            let known = members.map { "server.\($0.id)" }.joined(separator: ", ")
            let problem = "there is no server.\(id), only \(known)"
            guard given == nil else { throw error("myid", problem) }
            throw ConfigurationError(origin: "\(path):1", problem: problem)
        }
        return id
    }

    private static func storedIdentity(_ path: String) throws(ConfigurationError) -> PeerID? {
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        let text = try reading(path) { try String(contentsOfFile: path, encoding: .utf8) }
        let trimmed = text.trimmingCharacters(in: .whitespacesAndNewlines)
        do throws(BadValue) {
            return try ValueFormat<PeerID>.id(trimmed)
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
        let client = configuration.clientPort ?? configuration.me?.clientAddress?.port ?? 0
        for (key, port) in [("http.port", configuration.http.address.port), ("clientPort", client)]
        where port != 0 {
            if let other = taken.updateValue(key, forKey: port) {
                throw error(key, "\(port) is already used by \(other)")
            }
        }
    }
}

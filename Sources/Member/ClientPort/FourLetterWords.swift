import Basics
import ClientProtocol
import Jute
import Node
import NodeCore
import Replica
import Storage
import Zab
import ZnodeTree

/// ZooKeeper's commands for monitoring. The layout of each answer is ZooKeeper's, because scripts
/// parse it.
///
/// - Source: docs/appendices/zookeeper.md, "Four-letter words".
struct FourLetterWords {
    let service: ClientService
    let thread: ReplicaThread
    let settings: ClientPort.Settings
    let startedAt: Milliseconds

    /// Nil if there is no such word.
    func answer(_ word: String) -> String? {
        guard let command = command(word) else { return nil }
        guard settings.words.contains(word) || settings.words.contains("*") else {
            return "\(word) is not executed because it is not in the whitelist.\n"
        }
        guard service.mode != .unavailable || ["ruok", "isro", "envi"].contains(word) else {
            return "This ZooKeeper instance is not currently serving requests\n"
        }
        return command()
    }

    private func command(_ word: String) -> (() -> String)? {
        func lines(_ make: @escaping () -> [String]) -> () -> String {
            { make().map { $0 + "\n" }.joined() }
        }
        return switch word {
        case "ruok": { "imok" }
        case "isro": { service.mode == .unavailable ? "null" : isReadOnly ? "ro" : "rw" }
        case "srvr": lines { srvrLines(listsClients: false) }
        case "stat": lines { srvrLines(listsClients: true) }
        case "mntr": lines(mntrLines)
        case "conf": lines(confLines)
        case "envi": lines { ["Environment:", "zookeeper.version=\(version)"] }
        case "cons": lines { service.allConnections.map { line(of: $0, isBrief: false) } + [""] }
        case "wchs": lines(watchSummary)
        case "wchc": lines(watchesBySession)
        case "wchp": lines(watchesByPath)
        case "dump": lines(dumpLines)
        case "dirs": lines { ["datadir_size: \(dataBytes)", "logdir_size: \(logBytes)"] }
        case "hash":
            lines { thread.digests.map { "\($0.fileSuffix): \(Int64(bitPattern: $1))" } }
        case "crst": lines(resetConnectionStatistics)
        case "srst": lines(resetServerStatistics)
        default: nil
        }
    }

    private var version: String { ClientPortReport.versionLine(settings.version) }

    private var isReadOnly: Bool { service.mode == .readOnly }
    private var tree: DataTree { thread.replica.served.view() }

    private func serverState(_ status: NodeStatus) -> String {
        isReadOnly ? "read-only" : status.serverState
    }

    // MARK: The server

    private func srvrLines(listsClients: Bool) -> [String] {
        let counts = service.statistics
        var lines = ["Zookeeper version: \(version)"]
        if isReadOnly { lines.append("READ-ONLY mode; serving only read-only clients") }
        if listsClients {
            lines +=
                ["Clients:"] + service.allConnections.map { line(of: $0, isBrief: true) } + [""]
        }
        return lines + [
            "Latency min/avg/max: \(counts.shortestMs)/\(counts.averageMs)/\(counts.longestMs)",
            "Received: \(counts.received)", "Sent: \(counts.sent)",
            "Connections: \(service.connectionCount)", "Outstanding: \(service.outstandingWrites)",
            "Zxid: 0x\(service.lastZxid.fileSuffix)", "Mode: \(serverState(thread.status()))",
            "Node count: \(tree.nodeCount)",
        ]
    }

    private func mntrLines() -> [String] {
        let (status, counts) = (thread.status(), service.statistics)
        var values: [(String, any CustomStringConvertible)] = [
            ("version", version), ("server_state", serverState(status)),
            ("avg_latency", counts.averageMs), ("max_latency", counts.longestMs),
            ("min_latency", counts.shortestMs), ("packets_received", counts.received),
            ("packets_sent", counts.sent), ("num_alive_connections", service.connectionCount),
            ("outstanding_requests", service.outstandingWrites),
            ("watch_count", service.watchCount), ("uptime", thread.now - startedAt),
            ("auth_failed_count", service.failedAuthentications),
        ]
        if !status.isStandalone { values.append(("peer_state", status.peerState)) }
        values += status.monitoredNumbers(of: tree).map { ($0.key, $0.value) }
        return values.map { "zk_\($0)\t\($1)" }
    }

    private func confLines() -> [String] {
        let (node, options) = (thread.settings, settings.options)
        let lines = [
            "clientPort=\(settings.plain?.port ?? -1)",
            "secureClientPort=\(settings.secure?.port ?? -1)",
            "dataDir=\(dataFolder)", "dataDirSize=\(dataBytes)",
            "dataLogDir=\(logFolder)", "dataLogSize=\(logBytes)",
            "tickTime=\(node.timing.tickTime)",
            "maxClientCnxns=\(options.maxConnectionsPerAddress ?? 0)",
            "minSessionTimeout=\(options.sessionTimeoutMs.lowerBound)",
            "maxSessionTimeout=\(options.sessionTimeoutMs.upperBound)",
            "clientPortListenBacklog=-1", "serverId=\(node.id)",
        ]
        let members = thread.status().membership
        guard let me = members[node.id] else { return lines }
        return lines + [
            "initLimit=\(node.timing.initLimit)", "syncLimit=\(node.timing.syncLimit)",
            "electionAlg=3", "electionPort=\(me.electionPort)", "quorumPort=\(me.quorumPort)",
            "peerType=\(me.role == .observer ? 1 : 0)", "membership: ",
            String(decoding: members.text, as: UTF8.self),
        ]
    }

    private var dataFolder: String {
        thread.settings.directory.dataDirectory + "/" + FileNames.version
    }

    private var logFolder: String {
        thread.settings.directory.logDirectory.map { $0 + "/" + FileNames.version } ?? dataFolder
    }

    private var dataBytes: Int { size(ofFolder: dataFolder) }
    private var logBytes: Int { size(ofFolder: logFolder) }

    /// A file that cannot be read counts as empty: a purge may have just removed it.
    private func size(ofFolder folder: String) -> Int {
        let disk = PosixDisk()
        let names = (try? disk.names(in: folder)) ?? []
        return names.reduce(0) { $0 + ((try? disk.open(folder + "/" + $1, .read).size()) ?? 0) }
    }

    private func resetServerStatistics() -> [String] {
        service.resetStatistics()
        return ["Server stats reset."]
    }

    // MARK: Connections and sessions

    private func resetConnectionStatistics() -> [String] {
        service.resetStatisticsOfConnections()
        return ["Connection stats reset."]
    }

    private func line(of connection: ClientConnection, isBrief: Bool) -> String {
        let (counts, last) = (connection.statistics, connection.lastReply)
        let hasSession = connection.session != .none
        var fields = [
            "queued=\(connection.outstandingRequests)", "recved=\(counts.received)",
            "sent=\(counts.sent)",
        ]
        if hasSession, !isBrief {
            fields += [
                "sid=\(hexString(connection.session))", "lop=\(last?.code.abbreviation ?? "SESS")",
                "est=\(Node.wallClock - (thread.now - connection.connectedAt))",
                "to=\(connection.timeoutMs)",
                "lcxid=0x\(String(max(0, last?.xid ?? 0), radix: 16))",
                "lzxid=0x\((last?.zxid ?? .zero).fileSuffix)", "lresp=\(last?.at ?? 0)",
                "llat=\(counts.latestMs)", "minlat=\(counts.shortestMs)",
                "avglat=\(Int(counts.averageMs))", "maxlat=\(counts.longestMs)",
            ]
        }
        return " /\(connection.address)[\(hasSession ? 1 : 0)](\(fields.joined(separator: ",")))"
    }

    private func dumpLines() -> [String] {
        let tree = tree
        let owners = tree.sessions.filter { tree.ephemeralCount(of: $0.id) > 0 }.map(\.id)
        var lines = ["SessionTracker dump:", "Global Sessions(\(tree.sessionCount)):"]
        lines += tree.sessions.map { "\(hexString($0.id))\t\($0.timeoutMs)ms" }
        lines += ["ephemeral nodes dump:", "Sessions with Ephemerals (\(owners.count)):"]
        var listing = EphemeralListing(of: tree)
        for owner in owners {
            lines.append("\(hexString(owner)):")
            lines += listing.paths(of: owner)?.map { "\t\($0)" } ?? ["\t(omitted)"]
        }
        lines.append("Connections dump:")
        return lines
            + service.allConnections.map {
                "\tip: /\($0.address) sessionId: \(hexString($0.session))"
            }
    }

    private func hexString(_ session: SessionID) -> String {
        "0x" + String(UInt64(bitPattern: session.rawValue), radix: 16)
    }

    // MARK: Watches

    /// As in ZooKeeper, watches on children alone are left out.
    private var dataWatches: [(session: SessionID, paths: [ZnodePath])] {
        service.allConnections.map { connection in
            (connection.session, connection.watches.filter { $0.value.concernsData }.map(\.key))
        }.filter { !$0.paths.isEmpty }
    }

    private func watchSummary() -> [String] {
        let summary = service.dataWatchSummary
        return [
            "\(summary.connections) connections watching \(summary.paths) paths",
            "Total watches:\(summary.watches)",
        ]
    }

    private func watchesBySession() -> [String] {
        dataWatches.flatMap { [hexString($0.session)] + $0.paths.sorted().map { "\t\($0)" } } + [""]
    }

    private func watchesByPath() -> [String] {
        var sessions: [ZnodePath: [String]] = [:]
        for (session, paths) in dataWatches {
            for path in paths { sessions[path, default: []].append("\t" + hexString(session)) }
        }
        return sessions.sorted { $0.key < $1.key }.flatMap { ["\($0.key)"] + $0.value } + [""]
    }
}

extension OperationCode {
    /// The name in the answer to `cons`.
    fileprivate var abbreviation: String { Self.abbreviations[rawValue] ?? "NA" }

    private static let abbreviations: [Int32: String] = [
        1: "CREA", 2: "DELE", 3: "EXIS", 4: "GETD", 5: "SETD", 6: "GETA", 7: "SETA", 8: "GETC",
        9: "SYNC", 11: "PING", 12: "GETC", 14: "MULT", 15: "CREA", 16: "RECO", 17: "CHKW",
        18: "REMW", 19: "CREA", 21: "CREA", 22: "MLTR", 101: "SETW", 103: "GETE", 104: "GETACN",
        105: "STW2", 106: "ADDW", 107: "HOMI",
    ]
}

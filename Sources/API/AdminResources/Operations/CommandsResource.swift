package import APITypes
import Access
import Basics
import HTTPServer
import JSON
import Jute
import Node
import NodeCore
package import Pipeline
import Replica
import Routes
import Synchronization
import Zab
import ZnodeTree

// The reading commands of ZooKeeper's AdminServer, with its names and keys, so that existing
// monitoring works. They add up both ports: HTTP requests count as packets, and waiting requests as
// watches. The lists of connections have only ZooKeeper's clients.

/// `/commands`.
package struct CommandsResource: Sendable {
    let node: any NodeInterface
    let context: GatewayContext
    let metrics: RequestMetrics
    let authenticator: Authenticator

    /// `GET /commands/{name}`. As in ZooKeeper, the status is 200 even if `error` is set.
    package func runCommand(_ call: Call) throws(Problem) -> Reply {
        guard case .name(let name) = call.match.target else { throw Problem(.noRoute) }
        guard ["watch_summary", "wchs"].contains(name) else {
            let listsConnections = ["stats", "stat", "connections", "cons"].contains(name)
            return answer(name, to: call, with: listsConnections ? .connections : .none)
        }
        return .queue(.reading) {
            let waits = node.waits.descriptions.map { $0.interests.map(\.path) }
            let paths = Set(waits.joined())
            let summary = (
                connections: waits.count, paths: paths.count, total: waits.joined().count
            )
            return answer(name, to: call, with: .watches(besides: paths), waits: summary)
        }
    }

    private func answer(
        _ name: String, to call: Call, with details: ClientPortReport.Details,
        waits: (connections: Int, paths: Int, total: Int) = (0, 0, 0)
    ) -> Reply {
        .after({ context.options.clientPortReport(details, $0) }) {
            clients throws(Problem) in
            .queue(.reading) { () throws(Problem) in
                let commands = AdminCommands(
                    source: self, clients: clients, waits: waits,
                    showsSessions: call.credentials.role == .admin)
                return .now(
                    call.json(zxid: node.servedZxid, reserving: 1_024) {
                        commands.write(name, to: &$0)
                    })
            }
        }
    }
}

private struct AdminCommands {
    let source: CommandsResource
    let clients: ClientPortReport
    /// The waiting requests, counted as watches.
    let waits: (connections: Int, paths: Int, total: Int)
    /// ZooKeeper computes the password of a session from its id.
    let showsSessions: Bool

    private var node: any NodeInterface { source.node }
    private var options: GatewayOptions { source.context.options }
    private var connectionCount: Int {
        (source.context.serverStatistics?.connections ?? 0) + clients.connectionCount
    }

    private typealias Command = @Sendable (AdminCommands) -> (inout JSONWriter) -> Void

    /// The first name of each command is the one in the answer.
    private static let commands: [(names: [String], write: Command)] = [
        (["ruok"], { _ in { _ in } }),
        (["monitor", "mntr"], { $0.writeMonitor }),
        (["server_stats", "srvr"], { $0.writeServerStatistics }),
        (["stats", "stat"], { $0.writeStatistics }),
        (["connections", "cons"], { $0.writeConnections }),
        (["configuration", "conf", "config"], { $0.writeConfiguration }),
        (["watch_summary", "wchs"], { $0.writeWatchSummary }),
        (["is_read_only", "isro"], { _ in { $0.member("read_only", false) } }),
        (["leader", "lead"], { $0.writeLeader }),
        (["voting_view"], { $0.writeVotingView }),
        (["zabstate"], { $0.writeZabState }),
    ]

    func write(_ name: String, to json: inout JSONWriter) {
        let command = Self.commands.first { $0.names.contains(name) }
        var error = command == nil ? "Unknown command: \(name)" : nil
        if let command, node.status.isSynchronized || name == "zabstate" {
            command.write(self)(&json)
        } else if command != nil {
            error = "This ZooKeeper instance is not currently serving requests"
        }
        json.member("command", command?.names[0] ?? name)
        json.member("error", error)
    }

    private var versionLine: String { ClientPortReport.versionLine(options.version) }

    private func writeMonitor(_ json: inout JSONWriter) {
        json.member("version", versionLine)
        writeRequests(&json)
        json.member("num_alive_connections", connectionCount)
        json.member("watch_count", node.waits.count + clients.watchCount)
        let status = node.status
        for (key, value) in status.monitoredNumbers(of: node.served.view()) {
            json.key(text: key)
            json.verbatim(Array("\(value)".utf8))
        }
        if !status.isStandalone { json.member("peer_state", status.peerState) }
    }

    /// The keys that `monitor` and `server_stats` have in common. Times are milliseconds.
    private func writeRequests(_ json: inout JSONWriter) {
        let (status, (answers, durations)) = (node.status, source.metrics.totals)
        let other = clients.latencyMs
        let count = durations.map(\.count).reduce(other.count, +)
        let average =
            durations.map { $0.seconds * 1_000 }.reduce(other.sum, +) / Double(max(1, count))
        let shortest = durations.map { Int($0.shortest / 1_000_000) }
        let longest = durations.map { Int($0.longest / 1_000_000) }
        json.member("server_state", status.serverState)
        json.key("avg_latency")
        json.verbatim(Array("\((average * 10_000).rounded() / 10_000)".utf8))
        json.member(
            "min_latency", (shortest + (other.count > 0 ? [other.shortest] : [])).min() ?? 0)
        json.member("max_latency", longest.reduce(other.longest, max))
        json.member(
            "packets_received",
            (source.context.serverStatistics?.requests ?? answers) + clients.received)
        json.member("packets_sent", answers + clients.sent)
        json.member("outstanding_requests", status.pendingWrites + status.parkedWrites)
        json.member("fsync_threshold_exceed_count", status.slowSyncs)
        let failures = source.authenticator.guesses.failures.load(ordering: .relaxed)
        json.member("auth_failed_count", failures + clients.failedAuthentications)
        json.member("uptime", (.now - source.context.startedAt).milliseconds)
    }

    private func writeServerStatistics(_ json: inout JSONWriter) {
        json.member("version", versionLine)
        json.member("read_only", false)
        json.object("server_stats") { json in
            writeRequests(&json)
            json.member("last_processed_zxid", node.servedZxid.rawValue)
            json.member("num_alive_client_connections", connectionCount)
        }
        json.member("node_count", node.served.read { $0.nodeCount })
    }

    private func writeStatistics(_ json: inout JSONWriter) {
        writeServerStatistics(&json)
        writeConnections(&json)
    }

    private func writeConnections(_ json: inout JSONWriter) {
        for isSecure in [false, true] {
            let listed = clients.connections.filter { $0.isSecure == isSecure }
            json.objects(isSecure ? "secure_connections" : "connections", elements: listed) {
                json, each in
                json.member("remote_socket_address", "\(each.address)")
                for (key, number) in each.numbers where showsSessions || key != "session_id" {
                    json.key(text: key)
                    number.write(to: &json)
                }
            }
        }
    }

    private func writeConfiguration(_ json: inout JSONWriter) {
        json.member("client_port", options.clientPort ?? -1)
        json.member("data_dir", options.cluster.dataDirectory + "/version-2")
        json.member("data_log_dir", options.logDirectory + "/version-2")
        json.member("tick_time", options.tick.milliseconds)
        json.member("min_session_timeout", options.sessionTimeout.lowerBound.milliseconds)
        json.member("max_session_timeout", options.sessionTimeout.upperBound.milliseconds)
        json.member("server_id", node.id)
    }

    private func writeWatchSummary(_ json: inout JSONWriter) {
        json.member("num_connections", waits.connections + clients.watches.connections)
        json.member("num_paths", waits.paths + clients.watches.paths)
        json.member("num_total_watches", waits.total + clients.watches.total)
    }

    private func writeLeader(_ json: inout JSONWriter) {
        let status = node.status
        let leader = status.protocolStatus.leader
        let address = leader.flatMap { status.membership[$0]?.quorumAddress.description } ?? ""
        json.member("is_leader", status.role == .leading)
        json.member("leader_id", leader)
        json.member(
            "leader_ip", String(address[..<(address.lastIndex(of: ":") ?? address.endIndex)]))
    }

    private func writeVotingView(_ json: inout JSONWriter) {
        json.object("current_config") { json in
            for member in node.status.membership.servers where member.role == .participant {
                json.key(text: "\(member.id)")
                json.object { json in
                    json.member("server_addresses", [member.quorumAddress.description])
                    json.member("election_addresses", [member.electionAddress.description])
                    json.member("client_address", member.clientAddress?.description)
                    json.member("learner_type", "participant")
                }
            }
        }
    }

    private func writeZabState(_ json: inout JSONWriter) {
        let status = node.status
        let me = status.membership[node.id]
        json.member("myid", node.id)
        json.member("is_leader", status.role == .leading)
        json.member("quorum_address", me?.quorumAddress.description)
        json.member("election_address", me?.electionAddress.description)
        json.member("voting", me?.role == .participant)
        json.member("last_zxid", "0x" + String(status.committed.rawValue, radix: 16))
        json.member("zab_epoch", status.committed.epoch)
        json.member("zab_counter", Int64(status.committed.counter))
        json.member("zabstate", status.isStandalone ? "" : status.protocolStatus.phase.rawValue)
    }
}

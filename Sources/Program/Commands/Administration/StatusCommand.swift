import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Text

struct StatusCommand: AdministrativeCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the ensemble, what is wrong with it, and what to do.",
        discussion: """
            The exit status is 0 if all is well, 1 if something needs attention, and 69 if the \
            ensemble has no leader or cannot be reached. A NOTICE is a mistake that does no harm \
            yet, and leaves the status at 0. On a member with the Debian package, \
            `sudo aviary status` needs no options.

              aviary status
              aviary status --endpoints node1,node2,node3 --cacert ca.pem --cert me.pem
            """)

    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let answer = try await client.clusterAnswer()
        let cluster = try answer.json()
        if format.json {
            output(json: cluster)
        } else if cluster["unchecked"] != nil {
            for line in StatusText.advice(of: cluster).dropFirst() { output(line: line) }
        } else {
            show(
                cluster, past: await past(client),
                seenBy: answer.header("Aviary-Node") ?? "?")
        }
        reportMissingMembers(of: cluster, client)
        let others = await endpoints(outside: cluster, client)
        if !others.isEmpty {
            printNotice(
                """
                CRITICAL: these endpoints belong to another ensemble than the node that has answered, so \
                clients get different data and locks. Run `aviary status -e \(others.joined(separator: ","))`.
                """)
        }
        if cluster["healthy"] != .bool(true) {
            Foundation.exit(AviaryError.Kind.unavailable.exitStatus)
        }
        if !cluster[all: "advice"].isEmpty || !others.isEmpty { Foundation.exit(1) }
    }

    /// Without TLS, a context learns no members, and stops working when the last of them is replaced.
    private func reportMissingMembers(of cluster: JSONValue, _ client: EnsembleClient) {
        guard !client.endpoints.contains(where: \.hasTLS) else { return }
        let members = cluster[all: "members"].compactMap {
            $0["addresses"]?["url"]?.string.flatMap { Endpoint($0) }
        }
        let missing = Contexts.missingMembers(members, in: client.endpoints)
        guard let name = connection.contextOfNodes?.quotedForShell, !missing.isEmpty else { return }
        let all = members.map(\.description).joined(separator: ",").quotedForShell
        printNotice(
            """
            your context lacks \(missing.count) of the members, so it fails if its own nodes do. Run \
            `aviary context save \(name) --context \(name) --endpoints \(all)`
            """)
    }

    /// A member that has begun an ensemble of its own knows nothing of the others, and looks healthy.
    private func endpoints(outside cluster: JSONValue, _ client: EnsembleClient) async -> [String] {
        guard client.hasMetStranger || client.endpoints.count > cluster[all: "members"].count,
            let name = cluster["name"]?.string
        else { return [] }
        var found: [String] = []
        for endpoint in client.endpoints {
            // An address that does not answer may be that of a removed member.
            let other = try? await client.pinned(endpoint, token: nil).send(
                Request(.GET, "/v1/cluster"), within: .zero
            ).json()
            if other?["name"]?.string ?? name != name { found.append("\(endpoint)") }
        }
        return found
    }

    /// The lines about the last day.
    private func past(_ client: EnsembleClient) async -> [String] {
        do {
            let request = Request(.GET, "/v1/cluster/timeline", nil, ["since": "1d"])
            let timeline = try await client.send(request, within: .zero).json()
            return StatusText.past(of: timeline) { TimeText.local($0, "%H:%M:%S") }
        } catch {
            printNotice("the last day is not shown: \(error)")
            return []
        }
    }

    private func show(_ cluster: JSONValue, past: [String], seenBy node: String) {
        let summary = StatusText.summary(of: cluster)
        output(line: "\(summary) \(cluster[cell: "znodes"]) znodes. As seen by node \(node):\n")
        let head = [
            "NODE", "ROLE", "ADDRESS", "ZXID", "LAG", "READS/S", "WRITES/S", "DISK FREE", "VERSION",
        ]
        let rows = cluster[all: "members"].map { member in
            let traffic = member["traffic"] ?? .null
            return [
                member[cell: "id"], StatusText.role(of: member),
                member["addresses"]?[cell: "url"] ?? "-", member[cell: "zxid"], member[cell: "lag"],
                StatusText.rate(traffic["readsPerSecond"], failed: traffic["failedReadsPerSecond"]),
                StatusText.rate(
                    traffic["writesPerSecond"], failed: traffic["failedWritesPerSecond"]),
                member["disk"]?["freeBytes"]?.integer.map(sizeText) ?? "-", member[cell: "version"],
            ]
        }
        output(table: [head] + rows)
        let age = cluster[all: "members"].compactMap { $0["process"]?["backupAgeMs"]?.integer }
            .min()
        let backup = age.map { " The last backup is \($0 / 60_000) min old." } ?? ""
        if cluster["id"]?.string != nil {
            output(line: "\nEnsemble: \(cluster[cell: "id"]).\(backup)")
        }
        if !past.isEmpty, cluster["id"]?.string == nil { output(line: "") }
        for line in past { output(line: line) }
        for line in StatusText.advice(of: cluster) { output(line: line) }
    }
}

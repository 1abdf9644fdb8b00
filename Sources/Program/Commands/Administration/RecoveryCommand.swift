import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute

struct RecoveryCommand: AdministrativeCommand {
    static let configuration = CommandConfiguration(
        commandName: "recovery",
        abstract: "Show why a node is held, save its writes, let it rejoin (administrators).",
        discussion: """
            Run it on the held node's machine, or in its pod. With the Debian package, use sudo. \
            For nodes that were set up by hand, name the held node and a healthy one in --endpoints.

              aviary recovery            # why it is held, and what it would lose
              aviary recovery rescue     # create the znodes that only it has
              aviary recovery approve    # let it discard its data, and take the quorum's
            """)

    enum Action: String, CaseIterable, ExpressibleByArgument { case show, rescue, approve }

    @Argument(help: "What to do.") var action: Action = .show
    @Flag(name: .shortAndLong, help: "Do not ask.") var yes: Bool = false
    @Flag(help: "Only show what would happen.") var dryRun: Bool = false
    @Option(help: .init("For approve: a reason for the audit log.", valueName: "text")) var reason:
        String = ""
    @Option(
        help: .init("The held node's token, or @FILE, if it has another one.", valueName: "token"))
    var heldToken: String?
    @OptionGroup var size: SizeOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    /// A node that has answered.
    private struct AskedNode {
        let client: EnsembleClient
        let id: String
        let state: String
        let cause: String

        /// The state in the words of `aviary status`.
        var label: String {
            guard state == "stranded" || cause == "electing" else { return state }
            return cause == "no-space" ? "disk full" : "electing"
        }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let nodes = try await states(client)
        if action == .show { return try await list(nodes) }
        let held = nodes.filter { $0.state == "held" }.map(\.client)
        if held.isEmpty, let referral = try await referrals(beyond: nodes).first {
            throw AviaryError(.usage, referral)
        }
        guard held.count == 1 else {
            throw AviaryError(
                .usage,
                (held.isEmpty ? "none of these nodes is held" : "several nodes are held")
                    + "; name one with --endpoints")
        }
        if action == .approve { return try await approve(held[0]) }
        if let healthy = nodes.first(where: { $0.state == "healthy" }) {
            return try await rescue(from: held[0], to: healthy.client)
        }
        try await rescue(from: held[0], to: healthyMember(knownTo: held[0]))
    }

    private func list(_ nodes: [AskedNode]) async throws(AviaryError) {
        if !format.json {
            output(
                table: [["NODE", "STATE"]] + nodes.map { ["\($0.client.endpoints[0])", $0.label] })
        }
        for node in nodes where node.state == "held" { _ = try await showReport(of: node.client) }
        let referrals = try await referrals(beyond: nodes)
        for referral in referrals { printNotice(referral) }
        if !referrals.isEmpty { Foundation.exit(1) }
    }

    /// Names the held nodes that have not answered. After a start, they cannot check a login.
    private func referrals(beyond nodes: [AskedNode]) async throws(AviaryError) -> [String] {
        guard let healthy = nodes.first(where: { $0.state == "healthy" }) else { return [] }
        let command = action == .show ? "aviary recovery" : "aviary recovery \(action)"
        return try await members(knownTo: healthy.client).referrals(
            to: command, except: Set(nodes.map(\.id)))
    }

    private func members(knownTo node: EnsembleClient) async throws(AviaryError) -> KnownMembers {
        KnownMembers(try await node.cluster())
    }

    /// The members that a held node knows may be those of another ensemble. So only a managed node
    /// asks them, because its certificate shows where it belongs.
    private func healthyMember(knownTo held: EnsembleClient) async throws(AviaryError)
        -> EnsembleClient
    {
        let urls = try await members(knownTo: held).otherURLs(usualPort: held.endpoints[0].port)
        let others =
            urls.isEmpty
            ? [] : try Endpoint.parseList(urls.joined(separator: ","), prefersTLS: true)
        guard
            let client = try connection.effectiveConnection(anyService: true).memberClient(
                for: others)
        else {
            throw AviaryError(
                .usage, "add a healthy node to --endpoints; it gets the rescued znodes")
        }
        for endpoint in others {
            let member = client.pinned(endpoint, token: nil)
            do {
                let report = try await member.send(Request(.GET, "/v1/node"), within: .zero).json()
                guard report["synchronized"] == .bool(true) else { continue }
                printNotice("node \(report[cell: "id"]) at \(endpoint) gets the rescued znodes")
                return member
            } catch {
                printNotice("\(endpoint): no answer")
            }
        }
        throw AviaryError(
            .unavailable,
            "no healthy member takes the rescued znodes. Bring the others back first, or name a healthy node and this one in --endpoints, with an administrator's --token and with --held-token"
        )
    }

    private func states(_ client: EnsembleClient) async throws(AviaryError) -> [AskedNode] {
        let tokens: [String?] = [nil] + (try heldToken.map(readToken).map { [$0] } ?? [])
        var found: [AskedNode] = []
        for endpoint in client.endpoints {
            for token in tokens {
                let node = client.pinned(endpoint, token: token)
                do {
                    let answer = try await node.send(
                        Request(.GET, "/v1/recovery"), within: .seconds(1))
                    let health = try answer.json()
                    found.append(
                        AskedNode(
                            client: node, id: answer.header("Aviary-Node") ?? "",
                            state: health[cell: "state"], cause: health[cell: "cause"]))
                    break
                } catch {
                    guard token == tokens.last else { continue }
                    if found.isEmpty, endpoint == client.endpoints.last { throw error }
                    let unavailable = "it is down, or cannot check your login without a leader"
                    printNotice(
                        "\(endpoint): " + (error.kind == .unavailable ? unavailable : "\(error)"))
                }
            }
        }
        return found
    }

    /// - Returns: The report's digest.
    private func showReport(of node: EnsembleClient) async throws(AviaryError) -> String {
        let report = try await node.send(Request(.GET, "/v1/recovery/report")).json()
        let areTooManyHeld = try await members(knownTo: node).areTooManyHeld
        if format.json {
            output(json: report)
        } else {
            output(
                line:
                    "\nNode \(report[cell: "node"]) is held (\(report[cell: "cause"])): \(report[cell: "detail"])"
            )
            let rows = WriteSummary.table(ofLostWritesIn: report)
            output(
                line: rows.isEmpty
                    ? "Its report lists no write of a client. Transactions without one open or close sessions, or are the members' own."
                    : "The writes that it would lose:")
            output(table: rows)
            if action == .show, !areTooManyHeld {
                let options = connection.dir == nil ? "" : ", each with the same --dir"
                output(
                    line:
                        "Next: `aviary recovery rescue`, then `aviary recovery approve`\(options).")
            }
        }
        if areTooManyHeld {
            printNotice(
                "warning: half or more of the members are held, so do not approve: no quorum would be left. Stop the members that are not held, and restart the held ones. Then follow \"Most nodes are held\" in docs/operations/recovery.md"
            )
        }
        return report[cell: "digest"]
    }

    private func approve(_ node: EnsembleClient) async throws(AviaryError) {
        let digest = try await showReport(of: node)
        if dryRun { return }
        if !yes {
            try await confirm(
                "the decision", in: node, question: "Discard this node's data?",
                mayAsk: !format.json)
        }
        _ = try await node.send(
            Request(.PUT, "/v1/recovery/flag").with(header: "If-Match", "\"\(digest)\"").with {
                $0.member("reason", reason)
            })
        if !format.json { output(line: "The node now takes the quorum's state.") }
    }

    private func rescue(from held: EnsembleClient, to healthy: EnsembleClient)
        async throws(AviaryError)
    {
        let lines = try await withProgress("reading") { () throws(AviaryError) in
            try await held.send(Request(.GET, "/v1/recovery/tree").withLongTimeout()).body
        }
        let change = ConfirmedChange(name: "the rescue", approval: .tag) { isDryRun in
            Request(
                .PUT, "/v1/tree", .root,
                [
                    "onConflict": "skip", "dryRun": "\(isDryRun)", "atomic": "\(!size.inSteps)",
                    "acl": "keep",
                ]
            ).with(body: lines).withLongTimeout()
        } show: { difference, asJSON in
            if difference["counts"]?["kept"] != .integer(0) {
                printNotice(
                    "conflicts keep the quorum's values; the held node's are at \(held.endpoints[0])/v1/recovery/tree"
                )
            }
            // Only the preview lists the conflicts.
            if asJSON, !dryRun { output(json: difference) }
            if case let keys = KeysInUse(in: difference), !keys.isEmpty {
                printNotice("warning: \(keys.text)\nA rescued job may have been done already.")
            }
            return show(difference: difference, changesACLs: false, isQuiet: asJSON)
        }
        let done = try await change.confirmAndApply(
            .init(isDryRun: dryRun, isAgreed: yes, asJSON: format.json), healthy)
        if let done { show(change: try done.json(), asJSON: format.json) }
    }
}

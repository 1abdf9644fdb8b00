import ArgumentParser
import AviaryKit
import JSON
import Jute
import Text

struct ProtectCommand: WritingCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "protect", abstract: "Make a subtree secret.",
        discussion: """
            Only administrators, and clients with a right for exactly this path, can then read or write \
            it. A right for a folder above it is not enough. A missing path is created, and new znodes \
            in it are protected too. Shows what changes, and asks.

              aviary protect /app/secrets
              aviary access add app read:/app read:/app/secrets
              aviary access add ci write:/app    # deploys, but reads no secret
            """)

    @Argument(help: "The top of the subtree.") var path: WrittenPath
    @Flag(help: "End the protection. Earlier values stay hidden.") var withdraw: Bool = false
    @Flag(name: .shortAndLong, help: "Do not ask.") var yes: Bool = false
    @OptionGroup var reason: MessageOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    private struct Step: Sendable {
        let path: ZnodePath
        let old: [ACLEntry]
        let new: [ACLEntry]
        let tag: String?
    }

    /// Other clients may create znodes in a folder that is not yet protected.
    private static let maxRounds: Int = 16
    private static let concurrentRequests: Int = 16

    func validate() throws {
        if path.path.isRoot {
            throw ValidationError("The root cannot be protected; name a subtree.")
        }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        try await requireRight(client)
        var protection = Protection(top: path.path)
        if withdraw { protection.fallback = try await aclOfFolder(client) }
        var steps = try await plan(protection, client)
        if steps == nil, withdraw { throw AviaryError(.notFound, "\(path.path) does not exist") }
        if steps?.isEmpty == true { return output(line: "There is nothing to change.") }
        if steps?.contains(where: \.new.isEmpty) == true {
            throw AviaryError(
                .denied,
                "nothing was changed: \(path.path) would get the ACL of its folder, which you may not read"
            )
        }
        show(steps)
        if !yes {
            try await confirm("it", in: client, question: "Apply these changes?", mayAsk: true)
        }
        if steps == nil {
            try await create(client)
            steps = try await plan(protection, client)
        }
        for _ in 0..<Self.maxRounds {
            guard let round = steps, !round.isEmpty else { return output(line: summary) }
            for step in round { try await apply(step, client) }
            steps = try await plan(protection, client)
        }
        throw AviaryError(
            .conflict, "other clients keep changing ACLs in \(path.path). Run this again",
            outcome: .applied)
    }

    /// Empty unless the client can read all of it. A node hides the hashes of passwords as `x`.
    private func aclOfFolder(_ client: EnsembleClient) async throws(AviaryError) -> [ACLEntry] {
        do {
            let acl = try await client.acl(of: path.path.parent ?? .root).entries
            return acl.contains { $0.scheme == "digest" && $0.id.hasSuffix(":x") } ? [] : acl
        } catch  where error.knownCode == .forbidden {
            return []
        }
    }

    /// Without the right, the caller would lock itself out halfway.
    private func requireRight(_ client: EnsembleClient) async throws(AviaryError) {
        let me = try await client.send(Request(.GET, "/v1/whoami")).json()
        let hasRight = me[all: "subtrees"].contains {
            $0["path"]?.string == path.text && ["write", "owner"].contains($0[cell: "role"])
        }
        if hasRight || me[cell: "role"] == "admin" { return }
        throw AviaryError(
            .denied,
            "nothing was changed: this needs an administrator, or the right write:\(path.path)")
    }

    /// The changes, parents first. Nil if the top does not exist.
    private func plan(_ protection: Protection, _ client: EnsembleClient) async throws(AviaryError)
        -> [Step]?
    {
        let state = try await client.read(several: [path.path])
        if state[all: "results"].first?[cell: "code"] == "no-node" { return nil }
        let zxid = state[cell: "zxid"]
        var steps: [Step] = []
        var pending: ArraySlice<(path: ZnodePath, hasChildren: Bool)> = [(path.path, true)]
        while !pending.isEmpty {
            let some = pending.prefix(Self.concurrentRequests)
            pending = pending.dropFirst(some.count)
            let readings = some.map { znode in
                Task {
                    await Self.read(znode.path, znode.hasChildren, protection, since: zxid, client)
                }
            }
            for reading in readings {
                let (step, children) = try await reading.value.get()
                if let step { steps.append(step) }
                pending += children
            }
        }
        return steps
    }

    private static func read(
        _ path: ZnodePath, _ hasChildren: Bool, _ protection: Protection, since zxid: String,
        _ client: EnsembleClient
    ) async -> Result<(Step?, [(path: ZnodePath, hasChildren: Bool)]), AviaryError> {
        var children: [(path: ZnodePath, hasChildren: Bool)] = []
        do throws(AviaryError) {
            let (old, tag) = try await client.acl(of: path, since: zxid)
            if hasChildren {
                try await client.forEachPage(
                    ofChildrenOf: path, include: "stat", consistency: "local", minZxid: zxid
                ) { page in
                    children += page.map {
                        (
                            path.appending(Array($0[cell: "name"].utf8)),
                            $0["stat"]?["numChildren"] != .integer(0)
                        )
                    }
                }
            }
            let new = protection.acl(for: path, replacing: old)
            // Only a request for a lock can write its entries.
            children.removeAll { EntryName.isShared($0.path.name) != nil }
            return .success((new.map { Step(path: path, old: old, new: $0, tag: tag) }, children))
        } catch {
            // A znode that refuses the holder of the right has no entry to withdraw.
            let isDone =
                error.kind == .notFound
                || protection.fallback != nil && error.knownCode == .forbidden
            return isDone ? .success((nil, [])) : .failure(error)
        }
    }

    private func create(_ client: EnsembleClient) async throws(AviaryError) {
        let request = Request(.PUT, "/v1/znodes", path.path, ["parents": "true"])
            .with(header: "If-None-Match", "*")
        do {
            _ = try await client.send(request.fenced().once())
        } catch  where error.knownCode == .preconditionFailed {
            // Another client has just created it.
        }
    }

    private func apply(_ step: Step, _ client: EnsembleClient) async throws(AviaryError) {
        let request = try Request(.PUT, "/v1/acl", step.path).with(encoded: step.new)
            .with(header: "If-Match", step.tag)
        do {
            // The condition makes it safe to send this twice.
            _ = try await client.send(request.fenced().repeatable())
        } catch  where error.knownCode == .preconditionFailed || error.kind == .notFound {
            // The next round finds what has become of this znode.
        } catch {
            throw error.adding(
                advice: "Some znodes may have their new ACLs. Run this again to finish.")
        }
    }

    private func show(_ steps: [Step]?) {
        guard let steps else { return output(line: "+ \(path.path) (protected)") }
        for step in steps {
            let dropped = step.old.filter { !step.new.contains($0) && $0.scheme != "world" }.map {
                $0.scheme + ":"
                    + ($0.scheme == "digest" ? String($0.id.prefix { $0 != ":" }) : $0.id)
            }
            let isOpen = step.new.contains { $0.scheme == "world" && $0.perms.contains(.read) }
            let widens = !withdraw && step.old.contains { $0.right != nil && step.new.contains($0) }
            let names = dropped.map { oneLine(Array($0.utf8)) }.joined(separator: ", ")
            output(
                line: "~ \(step.path) (\(isOpen ? "open" : "protected"))"
                    + (dropped.isEmpty ? "" : ", no longer for \(names)")
                    + (widens ? ", now also for read:\(path.path)" : ""))
        }
    }

    private var summary: String {
        withdraw
            ? "The protection of \(path.path) has ended."
            : "Protected. Readers need the right read:\(path.path), and writers write:\(path.path)."
    }
}

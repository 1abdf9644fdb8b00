import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute

struct ExecCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "exec", abstract: "Run a program with a subtree as its environment.",
        discussion: """
            The znode db/host becomes DB_HOST. After a change, COMMAND gets SIGTERM and is started \
            again. During an outage it runs on. If it ends by itself, its exit status is returned.

              aviary exec /app -- ./server
              aviary exec /app --rolling /restarts/app --probation 60s --check http://127.0.0.1:8080/health -- ./server
              aviary exec /app --prefix APP_ --once -- ./migrate
            """)

    enum Signal: String, CaseIterable, ExpressibleByArgument {
        case hup = "HUP", usr1 = "USR1", usr2 = "USR2", int = "INT", term = "TERM", quit = "QUIT"

        init?(argument: String) {
            self.init(rawValue: String(argument.uppercased().trimmingPrefix("SIG")))
        }

        var number: Int32 {
            switch self {
            case .hup: SIGHUP
            case .usr1: SIGUSR1
            case .usr2: SIGUSR2
            case .int: SIGINT
            case .term: SIGTERM
            case .quit: SIGQUIT
            }
        }
    }

    @Argument(help: "The top of the subtree.") var path: PathArgument
    @Option(help: .init("Put this in front of each name.", valueName: "text")) var prefix: String =
        ""
    @Option(
        help: .init(
            "Set this variable although it can run code, such as PATH or LD_PRELOAD.",
            valueName: "name"))
    var allow: [String] = []
    @Flag(help: "Do not change names to upper case, as for no_proxy.") var keepCase: Bool = false
    @Option(
        help: "Send this signal instead of restarting. The variables then keep their old values.")
    var signal: Signal?
    @Option(help: .init("In a restart, send SIGKILL after this time.", valueName: "duration"))
    var grace: DurationArgument = DurationArgument(.seconds(10))
    @Option(
        help: .init(
            "Restart one instance at a time, under this lock. If COMMAND fails with new values, it gets its last good ones.",
            valueName: "lock"))
    var rolling: WrittenPath?
    @Option(
        help: .init(
            "With --rolling: trust new values only when COMMAND has run with them for this time, such as 60s, from its first successful check.",
            valueName: "duration"))
    var probation: DurationArgument?
    @Option(
        help: .init(
            "With --rolling: COMMAND must be healthy after this time.", valueName: "duration"))
    var checkDeadline: DurationArgument = DurationArgument(.seconds(60))
    @OptionGroup(title: "Health") var health: HealthCheck
    @OptionGroup var follow: FollowOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions
    @Argument(parsing: .postTerminator, help: "The command, after --.") var command: [String] = []

    func validate() throws {
        if command.isEmpty { throw ValidationError("The command is missing: add -- COMMAND.") }
        guard let rolling else {
            if health.isWanted { throw ValidationError("A check needs --rolling LOCK.") }
            if probation != nil { throw ValidationError("--probation needs --rolling LOCK.") }
            return
        }
        if follow.once || signal != nil {
            throw ValidationError("--rolling orders restarts, and --once and --signal make none.")
        }
        if rolling.path.isAtOrBelow(path.path) {
            throw ValidationError(
                "The lock must be outside \(path.path), because its znode and the instances' marks would be changes."
            )
        }
        if checkDeadline.value <= terms.provingTime {
            throw ValidationError(
                "--check-deadline must be longer than --check-interval, or than 5s without a check."
            )
        }
    }

    var terms: ProgramLifecycle.Terms {
        ProgramLifecycle.Terms(
            isRolling: rolling != nil, hasCheck: health.isWanted,
            provingTime: health.isWanted ? health.checkInterval.value : .seconds(5),
            checkDeadline: checkDeadline.value, grace: grace.value, probation: probation?.value)
    }

    /// The program's name for messages, also inside another wrapper such as `aviary register`.
    var programName: String {
        let isWrapper = command[0].split(separator: "/").last == "aviary"
        return (isWrapper ? command.drop { $0 != "--" }.dropFirst().first : nil) ?? command[0]
    }

    var runsLong: Bool { !follow.once }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let supervisor = Supervisor(.server)
        await supervisor.run {
            var feed = DocumentFeed(
                client: client, path: path, values: .text, options: follow)
            let first = try await feed.first()
            if !follow.once, signal == nil {
                return try await makeRestarter(
                    first, feed: feed, client: client, supervisor: supervisor
                ).run()
            }
            let initial = try variables(of: first.document)
            feed.saveToCache(first)
            let child = try start(initial, supervisor)
            if let signal, !follow.once {
                let values = Rollout.Values(state: first, variables: initial)
                Task { [feed] in await notify(child, with: signal, feed, after: values) }
            }
            return await child.wait()
        }
    }

    func start(_ variables: [String: String], _ supervisor: Supervisor) throws(AviaryError)
        -> ChildProcess
    {
        try supervisor.start(
            command, connection.childVariables(lending: .nothing).merging(variables) { $1 })
    }

    private func makeRestarter(
        _ state: DocumentState, feed: DocumentFeed, client: EnsembleClient,
        supervisor: Supervisor
    )
        async throws(AviaryError) -> Restarter
    {
        if let rolling {
            do {
                try await client.checkPermission(toWrite: rolling.path, within: .seconds(1))
            } catch
                where error.kind == .unavailable
            {
                // A start needs neither the lock nor a quorum.
            }
        }
        let cached = rolling == nil ? nil : feed.cached.flatMap(usableValues)
        let first: Rollout.Values
        if let cached {
            first =
                state.document == cached.state.document
                ? .init(state: state, variables: cached.variables) : usableValues(state) ?? cached
        } else {
            first = .init(state: state, variables: try variables(of: state.document))
        }
        // An empty cache has no good values to lose.
        if rolling == nil, feed.cached == nil { feed.saveToCache(state) }
        let instances = rolling.flatMap {
            probation == nil
                ? nil : InstanceRegistry(client, of: path.path, program: programName, lock: $0.path)
        }
        if cached == nil, await instances?.isRefused(state.document) == true {
            printNotice(
                "warning: other instances have refused the present values of \(path.path), and this one has no earlier values. If \(programName) fails, undo that change"
            )
        }
        let restarter = Restarter(
            options: self, supervisor: supervisor, rollout: Rollout(first: first, cached: cached),
            lock: rolling.map { RestartLock(client: client, path: $0, supervisor: supervisor) },
            instances: instances,
            remember: feed.saveToCache)
        Task { [inbox = restarter.inbox] in
            var feed = feed
            while let next = await feed.next() {
                if let values = usableValues(next) { inbox.yield(.changed(values)) }
            }
        }
        return restarter
    }

    private func notify(
        _ child: ChildProcess, with signal: Signal, _ feed: DocumentFeed,
        after initial: Rollout.Values
    ) async {
        var feed = feed
        var last = initial
        while let next = await feed.next() {
            guard let new = usableValues(next) else { continue }
            feed.saveToCache(next)
            let old = exchange(&last, with: new)
            guard old.variables != new.variables else { continue }
            printNotice(
                "\(path.path) has changed: sending SIG\(signal.rawValue)\(new.changes(since: old))")
            child.signalCommandOnly(signal.number)
        }
    }

    private func usableValues(_ state: DocumentState) -> Rollout.Values? {
        do {
            return Rollout.Values(state: state, variables: try variables(of: state.document))
        } catch {
            printNotice("\(error); keeping the last state")
            return nil
        }
    }

    private func variables(of document: Document) throws(AviaryError) -> [String: String] {
        if document.children.isEmpty {
            printNotice("\(path.path) has no children, so there are no variables")
        }
        let variables = try EnvironmentVariables(document, prefix: prefix, keepsCase: keepCase)
        try variables.requireHarmless(except: allow)
        // With more, Linux would refuse the start, after the running program has been stopped.
        let sizes = variables.all.map { $0.utf8.count + $1.utf8.count + 10 }
        guard sizes.allSatisfy({ $0 < 128 << 10 }),
            sizes.reduce(0, +) < sysconf(Int32(_SC_ARG_MAX)) / 2
        else {
            throw AviaryError(
                .conflict,
                "the values are too large for an environment; a variable has less than 128 KiB")
        }
        return variables.all
    }
}

import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute

/// What the commands that run another command have in common.
struct SupervisionOptions: ParsableArguments {
    @Option(
        help: .init(
            "If this process or its network fails, the others wait about this long.",
            valueName: "duration"))
    var sessionTimeout = LifetimeArgument(.seconds(20))

    @Argument(parsing: .postTerminator, help: "The command, after --.")
    var command: [String] = []

    func requireCommand() throws {
        if command.isEmpty { throw ValidationError("The command is missing: add -- COMMAND.") }
    }
}

struct NameOptions: ParsableArguments {
    enum Names: String, CaseIterable, ExpressibleByArgument {
        case kazoo, curator
    }

    @Option(help: "The library whose clients use the same queue (default: kazoo).")
    var names: Names?
}

struct LockCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "lock", abstract: "Run a command while holding a lock.",
        discussion: """
            Waits for the lock, runs COMMAND, releases the lock, and exits with COMMAND's exit \
            status. If the lock may be lost, COMMAND gets SIGTERM, and then SIGKILL, before another \
            client can get the lock; the exit status is then 76. Inside COMMAND, commands such as \
            `aviary set` and `import` fail when the lock is lost (AVIARY_FENCE). \
            AVIARY_LOCK_ZXID is larger for each \
            new holder, so other systems can refuse an earlier one.

              aviary lock /jobs/deploy -- ./deploy.sh
              aviary lock /jobs/backup --no-wait -- ./backup.sh    # 75 if it is held
              aviary lock /jobs/mail --once-per 1h -- ./mail.sh    # in the crontab of each machine
            """)

    @Argument(help: "The name of the lock.") var path: WrittenPath
    @Flag(name: .shortAndLong, help: "Do not wait if another client holds the lock.") var noWait =
        false
    @Option(name: .shortAndLong, help: .init("Wait at most this long.", valueName: "duration"))
    var wait: DurationArgument?
    @Flag(help: "Share the lock with other clients that use --shared.") var shared = false
    @Option(
        help: .init(
            "Start COMMAND at most once in each period, such as each hour of UTC. Otherwise exit with 0.",
            valueName: "duration"))
    var oncePer: LifetimeArgument?
    @OptionGroup var entry: NameOptions
    @OptionGroup var supervision: SupervisionOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func validate() throws {
        try supervision.requireCommand()
        guard let oncePer else { return }
        if oncePer.value < .seconds(1) { throw ValidationError("--once-per needs at least 1s.") }
        // Curator would take the mark for a contender.
        if shared || wait != nil || entry.names == .curator {
            throw ValidationError("--once-per cannot have --shared, --wait or --names curator.")
        }
    }

    var runsLong: Bool { true }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let now = Int64(Date().timeIntervalSince1970 * 1_000)
        let noWait = noWait || oncePer != nil
        let period = oncePer.map { JobPeriod(of: path.path, length: $0.value, now: now) }
        let request = Request(.POST, "/v1/locks", path.path).with { json in
            json.member("mode", shared ? "shared" : "exclusive")
            json.member("queue", !noWait)
            json.member("names", ifPresent: entry.names?.rawValue)
            json.member("value", "\(machineName()), process \(getpid())")
        }
        await Candidacy(
            client: client, path: path.text, request: request, wait: noWait ? .zero : wait?.value
        )
        .run(supervision, connection, onceIn: period)
    }
}

struct ElectCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "elect", abstract: "Stand in an election, and run a command as the leader.",
        discussion: """
            Start this on several machines. COMMAND runs on one of them. If it ends or its machine \
            fails, the next one takes over. A leader that loses its role exits with 76, \
            so let systemd or a loop start it again. Otherwise this is like `lock`. \
            GET /v1/elections/PATH shows the leader's VALUE.

              aviary elect /leaders/scheduler 10.0.0.7:80 -- ./scheduler
            """)

    @Argument(help: "The name of the election.") var path: WrittenPath
    @Argument(help: "What others see of this candidate (default: the machine's name).")
    var value: String?
    @Option(
        name: .customLong("value"),
        help: .init("The same, also for a text that begins with a dash.", valueName: "text"))
    var anyValue: String?
    @OptionGroup var entry: NameOptions
    @OptionGroup var supervision: SupervisionOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func validate() throws { try supervision.requireCommand() }

    var runsLong: Bool { true }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let request = Request(.POST, "/v1/elections", path.path).with { json in
            json.member("names", ifPresent: entry.names?.rawValue)
            json.member("value", anyValue ?? value ?? machineName())
        }
        await Candidacy(client: client, path: path.text, request: request, wait: nil).run(
            supervision, connection)
    }
}

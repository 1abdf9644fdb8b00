import ArgumentParser
import AviaryKit
import Jute

struct RegisterCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "register", abstract: "Keep a znode for as long as a command runs.",
        discussion: """
            The znode is ephemeral: it disappears when COMMAND ends or this machine fails. If it \
            expires during an outage or is deleted, COMMAND continues, and the znode is created again. \
            The exit status is that of COMMAND. With a check, the znode exists only while the \
            service is healthy, and COMMAND is optional.

              aviary register /services/web/$(hostname) 10.0.0.7:80 -- ./server
              aviary register /services/db/one 10.0.0.8:5432 --check tcp://10.0.0.8:5432
              aviary ls /services/web --values
            """)

    @Argument(help: "The znode.") var path: WrittenPath
    @Argument(help: valueHelp) var value: String?
    @OptionGroup var acl: ACLOptions
    @OptionGroup(title: "Health") var health: HealthCheck
    @Option(help: .init("How many checks in a row must fail.", valueName: "n")) var checkFailures:
        Int = 2
    @OptionGroup var supervision: SupervisionOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func validate() throws {
        if checkFailures < 1 { throw ValidationError("A check needs at least one failure.") }
        guard health.isWanted || !supervision.command.isEmpty else {
            throw ValidationError(
                "The command is missing: add -- COMMAND, or --check for a server that already runs."
            )
        }
    }

    var runsLong: Bool { true }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let client = client.withRandomNodeOrder()
        let registrar = try Registrar(
            client: client, path: path.text, value: readInput(value ?? ""),
            sessionTimeout: supervision.sessionTimeout.value, acl: acl.entries)
        let supervisor = Supervisor(.server)
        await supervisor.run {
            let registration = try await begin(registrar, client)
            // During an outage, the server must still get its signal soon.
            supervisor.beforeStop { await registration.stop(within: .seconds(2)) }
            supervisor.beforeExit {
                registration.cancel()
                await registration.value
            }
            // Without a command, only a signal ends this process.
            while supervision.command.isEmpty { _ = await pause(.seconds(3_600)) }
            return try await supervisor.start(supervision.command, connection.childVariables())
                .wait()
        }
    }

    /// - Returns: The task that keeps the znode until it is cancelled.
    private func begin(_ registrar: Registrar, _ client: EnsembleClient) async throws(AviaryError)
        -> Task<Void, Never>
    {
        do {
            guard health.isWanted else {
                return registrar.keepRegistered(try await registrar.register())
            }
            try await client.checkPermission(toWrite: path.path, within: .seconds(2))
        } catch  where error.kind == .unavailable {
            printNotice("no node is available; \(path.path) will be listed later")
        }
        return health.isWanted
            ? Task { await keepWhileHealthy(registrar) } : registrar.keepRegistered()
    }

    private func keepWhileHealthy(_ registrar: Registrar) async {
        while await health.waitUntilHealthy() {
            printNotice("the service is healthy: listing \(path.path)")
            let registration = registrar.keepRegistered()
            if let reason = await health.waitUntilUnhealthy(after: checkFailures) {
                printNotice("the check has failed (\(reason)): removing \(path.path)")
            }
            registration.cancel()
            await registration.value
        }
    }
}

extension EnsembleClient {
    /// Wrong credentials must end a command at its start, and not only at its first write.
    /// No znode has the tag in this write, so it changes nothing.
    func checkPermission(toWrite path: ZnodePath, within limit: Duration? = nil)
        async throws(AviaryError)
    {
        let request = Request(.PUT, "/v1/znodes", path).with(header: "If-Match", #""0""#)
            .repeatable()
        do { _ = try await send(request, within: limit) } catch
            where [.conflict, .notFound].contains(error.kind) || error.knownCode == .noSpace
        {}
    }
}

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

    @Argument(help: "The znode.") var path: PathArgument
    @Argument(help: valueHelp) var value: String?
    @OptionGroup var acl: ACLOptions
    @OptionGroup(title: "Health") var health: HealthCheck
    @OptionGroup var supervision: SupervisionOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func validate() throws {
        guard health.isWanted || !supervision.command.isEmpty else {
            throw ValidationError(
                "The command is missing: add -- COMMAND, or --check for a server that already runs."
            )
        }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let client = client.spreading()
        let registrar = try Registrar(
            client, path.text, readInput(value ?? ""),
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
            return try await supervisor.start(supervision.command, connection.childVariables).wait()
        }
    }

    /// - Returns: The task that keeps the znode until it is cancelled.
    private func begin(_ registrar: Registrar, _ client: EnsembleClient) async throws(AviaryError)
        -> Task<Void, Never>
    {
        do {
            guard health.isWanted else { return registrar.keep(try await registrar.register()) }
            try await checkRights(client)
        } catch  where error.kind == .unavailable {
            note("no node is available; \(path.path) will be listed later")
        }
        return health.isWanted ? Task { await keepWhileHealthy(registrar) } : registrar.keep()
    }

    /// Wrong credentials must end the command at its start, and not only when the service is healthy.
    /// No znode has the tag in this write, so it changes nothing.
    private func checkRights(_ client: EnsembleClient) async throws(AviaryError) {
        let request = Request(.PUT, "/v1/znodes", path.path).with(header: "If-Match", #""0""#)
            .repeatable()
        do { _ = try await client.send(request) } catch
            where [.conflict, .notFound].contains(error.kind)
        {}
    }

    private func keepWhileHealthy(_ registrar: Registrar) async {
        while await health.waitUntilHealthy() {
            note("the service is healthy: listing \(path.path)")
            let registration = registrar.keep()
            if let reason = await health.waitUntilSick() {
                note("the check has failed (\(reason)): removing \(path.path)")
            }
            registration.cancel()
            await registration.value
        }
    }
}

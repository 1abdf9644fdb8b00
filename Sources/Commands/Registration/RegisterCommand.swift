import ArgumentParser
import Jute
import NIOHTTP1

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
    @OptionGroup(title: "Health") var health: HealthCheck
    @OptionGroup var supervision: SupervisionOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func validate() throws {
        if !health.isWanted { try supervision.requireCommand() }
    }

    func run(_ client: EnsembleClient) async throws(ClientFailure) {
        let request = Request(
            .PUT, "/v1/znodes", path.path, ["mode": "ephemeral", "parents": "true"]
        )
        .with(body: try readInput(value ?? "")).repeatable()
        let supervisor = Supervisor()
        await supervisor.run {
            let registration: Task<Void, Never>
            if health.isWanted {
                try await checkRights(client)
                registration = Task { await keepWhileHealthy(request, client) }
            } else {
                registration = keep(try await register(request, client), request, client)
            }
            supervisor.beforeExit {
                registration.cancel()
                await registration.value
            }
            // Without a command, only a signal ends this process.
            while supervision.command.isEmpty { _ = await pause(.seconds(3_600)) }
            return try await supervisor.start(supervision.command, connection.childVariables).wait()
        }
    }

    /// Wrong credentials must end the command at its start, and not only when the service is healthy.
    /// No znode has the tag in this write, so it changes nothing.
    private func checkRights(_ client: EnsembleClient) async throws(ClientFailure) {
        let request = Request(.PUT, "/v1/znodes", path.path).with(header: "If-Match", #""0""#)
            .repeatable()
        do { _ = try await client.send(request) } catch
            where [.conflict, .notFound].contains(error.status)
        {}
    }

    private func keepWhileHealthy(_ request: Request, _ client: EnsembleClient) async {
        while await health.waitUntilHealthy() {
            note("the service is healthy: listing \(path.path)")
            let registration = keep(nil, request, client)
            if let reason = await health.waitUntilSick() {
                note("the check has failed (\(reason)): removing \(path.path)")
            }
            registration.cancel()
            await registration.value
        }
    }

    /// Keeps the znode until the task is cancelled, and then removes it.
    private func keep(_ first: Registration?, _ request: Request, _ client: EnsembleClient) -> Task<
        Void, Never
    > {
        Task {
            var next: Registration? =
                if let first { first } else { await registerAgain(request, client) }
            while let current = next {
                let restoring = Task { await restore(current, request, client) }
                _ = await current.session.keepAlive()
                restoring.cancel()
                // A cancelled task can send nothing.
                if Task.isCancelled { return await Task { await current.session.close() }.value }
                note("the registration has expired; registering again")
                next = await registerAgain(request, client)
            }
        }
    }

    private typealias Registration = (session: ClientSession, zxid: String?)

    /// Creates the znode again whenever it is missing, until the task is cancelled. If another
    /// process has taken it over, it stays with that process.
    private func restore(_ first: Registration, _ request: Request, _ client: EnsembleClient) async
    {
        let request = first.session.own(request).with(header: "If-None-Match", "*")
        var zxid = first.zxid
        repeat {
            guard await client.isDeleted(path.path, after: zxid) else { continue }
            do {
                zxid = try await client.send(request).zxid
                note("\(path.path) was deleted; it is registered again")
            } catch {
                let isExpected = [.conflict, .lockLost].contains(error.status) || Task.isCancelled
                if !isExpected { note("\(error)") }
            }
        } while await pause(.seconds(1))
    }

    private func register(
        _ request: Request, _ client: EnsembleClient
    ) async throws(ClientFailure) -> Registration {
        let session = try await ClientSession(client, timeout: supervision.sessionTimeout.value)
        return (session, try await client.send(session.own(request)).zxid)
    }

    /// - Returns: Nil if the task is cancelled first.
    private func registerAgain(_ request: Request, _ client: EnsembleClient) async -> Registration?
    {
        repeat {
            do {
                return try await register(request, client)
            } catch {
                if !Task.isCancelled { note("\(error)") }
            }
        } while await pause(.seconds(2))
        return nil
    }
}

import ArgumentParser
import AviaryKit
import NIOCore
import NIOPosix
import PeerTransport
import TLS

/// Finds out whether a service works.
struct HealthCheck: ParsableArguments, Sendable {
    @Option(
        help: .init(
            "It is healthy if this http(s):// URL returns a status below 400, or tcp://host:port accepts.",
            valueName: "url"))
    var check: String?
    @Option(help: .init("It is healthy if this shell command succeeds.", valueName: "line"))
    var checkCommand: String?
    @Option(help: .init("The time between two checks.", valueName: "duration"))
    var checkInterval: DurationArgument = DurationArgument(.seconds(2))
    @Option(help: .init("The time that a check may take.", valueName: "duration"))
    var checkTimeout: DurationArgument = DurationArgument(.seconds(2))
    @Option(
        help: .init("The CA certificate of an https service.", valueName: "file"),
        completion: .file())
    var checkCacert: String = KeyFile.systemAuthorities

    var isWanted: Bool { check != nil || checkCommand != nil }

    func validate() throws {
        if check != nil, address == nil {
            throw ValidationError("--check needs http://…, https://… or tcp://host:port.")
        }
        guard min(checkInterval.value, checkTimeout.value) >= .milliseconds(10)
        else {
            throw ValidationError("A check needs at least 10ms.")
        }
    }

    /// The target is nil for TCP.
    private var address: (endpoint: Endpoint, target: String?)? {
        guard
            let (_, scheme, host, rest) = check?.wholeMatch(
                of: /(https?|tcp):\/\/([^\/?@]+)([\/?][!-~]*)?/)?.output
        else { return nil }
        guard scheme != "tcp" || PeerAddress(parsing: host) != nil,
            let endpoint = Endpoint("\(scheme == "https" ? "https" : "http")://\(host)")
        else { return nil }
        return (endpoint, scheme == "tcp" ? nil : (rest?.first == "/" ? "" : "/") + (rest ?? ""))
    }

    /// - Returns: False if the task is cancelled first.
    func waitUntilHealthy() async -> Bool {
        for count in 1... {
            guard let failure = await probe() else { break }
            // A service that has just been started needs a moment.
            if count == 5 { printNotice("waiting for the service to pass its check: \(failure)") }
            guard
                await pause(
                    min(checkInterval.value, .milliseconds(100) * min(count * count, 10_000)))
            else { break }
        }
        return !Task.isCancelled
    }

    /// - Returns: The reason; nil if the task is cancelled first.
    func waitUntilUnhealthy(after checkFailures: Int) async -> String? {
        var failures = 0
        while await pause(checkInterval.value) {
            let failure = await probe()
            failures = failure == nil ? 0 : failures + 1
            if failures >= checkFailures, !Task.isCancelled { return failure }
        }
        return nil
    }

    private func probe() async -> String? {
        if let checkCommand,
            let failure = await ShellCommand.runReportingFailure(
                of: "exec >/dev/null\n" + checkCommand, within: checkTimeout.value)
        {
            return failure
        }
        guard let (endpoint, target) = address else { return nil }
        return await withTaskGroup(of: String?.self) { group in
            group.addTask { await probe(of: endpoint, target) }
            group.addTask { await pause(checkTimeout.value) ? "no answer in time" : "cancelled" }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
    }

    /// The service gets none of the ensemble's credentials.
    private func probe(of endpoint: Endpoint, _ target: String?) async -> String? {
        do {
            guard let target else {
                try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                    .connectTimeout(TimeAmount(checkTimeout.value))
                    .connect(host: endpoint.host, port: endpoint.port).get().close(
                        promise: nil)
                return nil
            }
            let tls =
                endpoint.hasTLS
                ? try TLSContext(
                    .init(certificate: nil, key: nil, authorities: KeyFile(checkCacert))) : nil
            // A healthy service accepts new connections.
            switch await ConnectionPool(capacity: 0).send(
                Request(.GET, target), to: endpoint,
                tls: tls.map { TLSProfile($0, .server(hosts: [endpoint.host])) },
                attemptTimeout: checkTimeout.value)
            {
            case .success(let answer): return answer.status < 400 ? nil : "status \(answer.status)"
            case .failure(let error): return String(error.reason.prefix { $0 != "(" })
            }
        } catch {
            return describe(connectionError: error)
        }
    }
}

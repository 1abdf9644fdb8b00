import APITypes
import AviaryKit
import Commands
import HTTPServer
import Routes
import Synchronization

/// Applies the proxy's rules to each request of its port, and starts a task that passes it on.
final class ProxyHandler: HTTPHandler {
    /// The import of another user stays in memory.
    private static let maxForeignImportBytes: Int = 4 << 20
    /// For how long a request goes on, even if its client seems to have left.
    private static let leastTime: Duration = .milliseconds(500)

    private let relay: Relay
    private let lending: LendingRule
    private let timeout: Duration
    /// How many writes are under way, and whether the proxy refuses new ones.
    private let writes: Mutex<(count: Int, isStopping: Bool)> = Mutex((0, false))
    private let hasReportedUnknownUser: Atomic<Bool> = Atomic(false)

    init(_ relay: Relay, lending: LendingRule, timeout: Duration) {
        self.relay = relay
        self.lending = lending
        self.timeout = timeout
    }

    func bodyPolicy(for head: HTTPRequestHead) -> BodyPolicy {
        if head.contentLength == 0 { return .accept(limit: 0) }
        let route = RouteSummary(of: head)
        do {
            try Forwarding.check(head, route, members: relay.anonymous.knownNodes.all)
        } catch {
            return .refuse(error.response())
        }
        guard route.uploads else { return .accept(limit: RouteSummary.bodyLimit(for: head)) }
        // A stranger must not fill the disk of the proxy's user.
        if let doubt = lending.doubt(about: head) {
            if lending.reasonToWithhold(from: head) == doubt {
                return .refuse(Problem(.unauthenticated, doubt.explanation).response())
            }
            guard head.contentLength ?? 0 <= Self.maxForeignImportBytes else {
                let detail =
                    "The proxy keeps an import of more than 4 MiB only for its own Unix user. Send it to a node."
                return .refuse(Problem(.tooLarge, detail).response())
            }
            return .accept(limit: Self.maxForeignImportBytes)
        }
        do {
            return .receive(try SpooledBody(), limit: BodyLimit.usualImportBytes)
        } catch {
            return .refuse(Problem(spooling: error).response())
        }
    }

    func handle(_ request: HTTPRequest, _ exchange: HTTPExchange) -> HTTPResponse? {
        let route = RouteSummary(of: request.head)
        let forwarding: Forwarding
        do {
            try Forwarding.check(request.head, route, members: relay.anonymous.knownNodes.all)
            forwarding = try Forwarding(
                request.head, route, isOfStranger: lending.doubt(about: request.head) != nil,
                timeout: timeout, now: .now)
        } catch {
            return error.response()
        }
        let withheld = lending.reasonToWithhold(from: request.head)
        if withheld == .unknownUser, !hasReportedUnknownUser.exchange(true, ordering: .relaxed) {
            printNotice(
                "a request did not get the login, because the kernel has not named its user. Its client may have closed the connection, or be in another user namespace"
            )
        }
        let isWrite = forwarding.manner != .read && route.wait == nil
        guard !isWrite || beginWrite() else {
            return Problem(.stopping, "The proxy is stopping.").response()
        }
        let task = Task(executorPreference: ConnectionThread.shared) { [self] in
            await relay.pass(request, forwarding, withheld: withheld, to: exchange)
            if isWrite { writes.withLock { $0.count -= 1 } }
        }
        // A client that has closed only its sending side, as `nc -N` does, still reads the answer.
        let earliestEnd = ContinuousClock.now + Self.leastTime
        exchange.onGone {
            Task { if await pause(max(.zero, earliestEnd - .now)) { task.cancel() } }
        }
        return nil
    }

    private func beginWrite() -> Bool {
        writes.withLock { writes in
            if !writes.isStopping { writes.count += 1 }
            return !writes.isStopping
        }
    }

    /// Refuses new writes, and gives the others time to end. Their clients do not know the proxy's keys,
    /// and so could not learn the outcome.
    func finishWrites(within limit: Duration) async {
        let end = ContinuousClock.now + limit
        writes.withLock { $0.isStopping = true }
        while writes.withLock({ $0.count > 0 }), .now < end, await pause(.milliseconds(10)) {}
    }

    func response(to refusal: HTTPRefusal, head: HTTPRequestHead?) -> HTTPResponse {
        Problem(refusal).response()
    }

    func isEssential(_ head: HTTPRequestHead) -> Bool { false }

    func onlyReads(_ head: HTTPRequestHead) -> Bool { RouteSummary(of: head).onlyReads }

    /// The port has no TLS.
    func certificateRefused(from address: String, reason: String) {}
}

package import AviaryKit
import Simulation
import Synchronization

/// One request of the client, and what has become of it.
struct RecordedExchange {
    let request: Request
    let host: String
    let patience: Duration
    let incident: Incident
    let isAtStranger: Bool
    let sentAt: Duration
    let endedAt: Duration
    let answer: Answer?
}

/// One call, from its beginning to its result.
struct RecordedCall {
    let kind: CallKind
    let target: String
    let duration: Duration
    let exchanges: [RecordedExchange]
    let result: Result<Answer, AviaryError>
}

/// Runs the calls of a real `EnsembleClient` in virtual time, one after the other.
package final class VirtualWorld: AviaryTransport {
    package typealias Incidents = @Sendable (_ request: Request, _ host: String) -> Incident

    private struct State {
        var world: WorldState
        var trace: CallTrace?
        var callCount: Int = 0
        var exchanges: [RecordedExchange] = []
    }

    private let origin: ContinuousClock.Instant = .now
    private let incidents: Incidents
    private let state: Mutex<State>

    /// The ensemble keeps idempotency keys for the time `retention`.
    package init(
        retention: Duration, keepsTrace: Bool, changesMembers: Bool = false,
        incidents: @escaping Incidents
    ) {
        self.incidents = incidents
        state = Mutex(
            State(
                world: WorldState(
                    retention: retention, members: changesMembers ? ModelMembers() : nil),
                trace: keepsTrace ? CallTrace() : nil))
    }

    package var trace: [String] { state.withLock { $0.trace?.lines ?? [] } }

    /// How often each write was applied, by its target.
    var applied: [String: Int] { state.withLock { $0.world.ensemble.records.applied } }

    /// The present members; nil if they never change.
    var members: [String]? { state.withLock { $0.world.members?.hosts } }

    private var time: Duration { state.withLock { $0.world.time } }

    /// A client with a token file. A command without `--timeout` has nil.
    package func client(hosts: [String], timeout: Duration?) -> EnsembleClient {
        let read: @Sendable () -> String = { self.state.withLock { $0.world.tokenInFile } }
        let environment = CallEnvironment(
            now: { self.origin + self.time },
            sleep: { if !Task.isCancelled { self.advance(by: $0) } },
            // The numbers depend on the time alone, and not on how many the client has drawn.
            random: { SeededGenerator(seed: UInt64(self.time / .microseconds(1))) })
        var settings = ClientSettings(
            hosts.compactMap { Endpoint("https://" + $0) }, credentials: [:],
            tokenFile: TokenFile(path: "token", first: read(), read: read), transport: self,
            timeout: timeout, wording: nil, report: { self.note("reports: " + $0) },
            environment: environment)
        settings.nodes = SharedNodes(KnownNodes(settings.endpoints, isVerified: true))
        return EnsembleClient(settings)
    }

    package func advance(by duration: Duration) {
        state.withLock { $0.world.advance(by: duration) }
    }

    /// Makes a call for the sake of its trace.
    package func play(_ kind: CallKind, on client: EnsembleClient) async {
        _ = await call(kind, on: client)
    }

    func call(_ kind: CallKind, on client: EnsembleClient) async -> RecordedCall {
        let start = time
        let target = state.withLock { state in
            state.callCount += 1
            state.exchanges = []
            return kind.target(ofCall: state.callCount)
        }
        note("calls " + kind.rawValue)
        // An incident may cancel this task.
        let result: Result<Answer, AviaryError> = await Task {
            do throws(AviaryError) {
                return .success(
                    try await kind.perform(on: client, target: target, now: origin + start))
            } catch {
                return .failure(error)
            }
        }.value
        return state.withLock { state in
            let end = state.world.time
            state.trace?.add(result, of: kind, at: end)
            return RecordedCall(
                kind: kind, target: target, duration: end - start, exchanges: state.exchanges,
                result: result)
        }
    }

    package func send(_ request: Request, to endpoint: Endpoint, patience: Duration) async
        -> Result<Answer, TransportFailure>
    {
        let isGone = state.withLock { $0.world.members?.isGone(endpoint.host) == true }
        let incident = isGone ? .down : incidents(request, endpoint.host)
        if incident == .cancelled { withUnsafeCurrentTask { $0?.cancel() } }
        return state.withLock { state in
            let sentAt = state.world.time
            let isAtStranger = state.world.members?.strangers.contains(endpoint.host) == true
            let reply = state.world.exchange(
                request, at: endpoint.host, with: incident, patience: patience)
            let answer: Answer? = if case .success(let answer) = reply { answer } else { nil }
            let exchange = RecordedExchange(
                request: request, host: endpoint.host, patience: patience, incident: incident,
                isAtStranger: isAtStranger,
                sentAt: sentAt, endedAt: state.world.time, answer: answer)
            state.exchanges.append(exchange)
            state.trace?.add(exchange)
            return reply
        }
    }

    private func note(_ text: String) {
        state.withLock { state in
            let time = state.world.time
            state.trace?.add(text, at: time)
        }
    }
}

import AviaryKit

/// The ways in which the client and the commands make calls.
package enum CallKind: String, CaseIterable, Sendable {
    case get
    /// A read with one attempt.
    case peek
    /// A read that may take an hour.
    case download
    /// A long poll that goes on through outages.
    case follow
    /// A write of the typed interface, which uses slots.
    case create
    /// A write with a key of its own.
    case once
    /// The same, with a token of its own.
    case signed
    /// A write with a key that may go through a large subtree.
    case prune
    /// A write without a key.
    case put
    /// A write that can be repeated, and goes on through outages for 20 s.
    case lock

    var hasKey: Bool { [.create, .once, .signed, .prune].contains(self) }

    /// Each call has a target of its own, by which the model counts its writes.
    func target(ofCall number: Int) -> String {
        "/v1/znodes/\(number)" + (self == .prune ? "?recursive=true" : "")
    }

    func perform(on client: EnsembleClient, target: String, now: ContinuousClock.Instant)
        async throws(AviaryError) -> Answer
    {
        var read = Request(.GET, target)
        let write = Request(.POST, target)
        switch self {
        case .get:
            return try await client.send(read)
        case .peek:
            read.hasOneAttempt = true
            return try await client.send(read, within: .seconds(1))
        case .download:
            return try await client.send(read.withLongTimeout())
        case .follow:
            return try await client.sendUntilAnswered(read.waitingAsSubscription())
        case .create:
            return try await client.sendOnce(write)
        case .once, .prune:
            return try await client.send(write.once())
        case .signed:
            return try await client.send(write.with(header: "Authorization", "Bearer eve-0").once())
        case .put:
            return try await client.send(write)
        case .lock:
            let request = write.repeatable().waiting(.seconds(5))
            return try await client.sendUntilAnswered(request.ending(at: now + .seconds(20)))
        }
    }
}

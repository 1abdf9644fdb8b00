import Synchronization

/// The ephemeral znode of `withRegistration`.
public final class AviaryRegistration: Sendable {
    private struct State {
        var value: [UInt8]
        var session: AviarySession?
        var hasEnded: Bool = false
    }

    private let client: EnsembleClient
    private let request: Request
    private let acl: [ACLEntry]?
    private let state: Mutex<State>

    init(client: EnsembleClient, path: String, value: [UInt8], acl: [ACLEntry]?)
        throws(AviaryError)
    {
        request = try Request(.PUT, "znodes", at: path, ["mode": "ephemeral", "parents": "true"])
            .repeatable()
        self.client = client
        self.acl = acl
        state = Mutex(State(value: value))
    }

    /// Changes the znode's value. After an expiry, the znode returns with this value.
    ///
    /// - Parameter value: The new text.
    /// - Throws: The errors of a write; `usage` if the registration has ended.
    public func set(_ value: String) async throws(AviaryError) {
        let new = Array(value.utf8)
        let old = state.withLock { state in
            defer { state.value = new }
            return state
        }
        guard let session = old.session, !old.hasEnded else {
            throw AviaryError(.usage, "the registration has ended")
        }
        do {
            _ = try await write(session) { $0.once() }
        } catch  where error.knownCode == .sessionExpired {
            // The next session writes the value.
        } catch {
            state.withLock {
                if error.outcome == .notApplied, $0.value == new { $0.value = old.value }
            }
            throw error
        }
    }

    /// Writes the znode as a part of this session, and returns the zxid.
    func publish(in session: AviarySession, ifMissing: Bool = false) async throws(AviaryError)
        -> String?
    {
        if !ifMissing { state.withLock { $0.session = session } }
        return try await write(session) { $0.with(header: "If-None-Match", ifMissing ? "*" : nil) }
    }

    func end() { state.withLock { $0.hasEnded = true } }

    private func write(_ session: AviarySession, _ adapt: (Request) -> Request)
        async throws(AviaryError) -> String?
    {
        var next = adapt(request)
        while true {
            let value = state.withLock { $0.value }
            let answer = try await client.send(session.own(next.with(value: value, acl: acl)))
            // This write may have overtaken that of a newer value.
            if state.withLock({ $0.value == value }) { return answer.zxid }
            next = request.once()
        }
    }
}

extension EnsembleClient {
    /// Keeps a session while `body` runs.
    ///
    /// - Parameters:
    ///   - timeout: After this time without a renewal, the session expires.
    ///   - body: The work.
    /// - Returns: The result of `body`.
    /// - Throws: The error of `body`, `unavailable`, or a refusal such as `denied`.
    public func withSession<Value: Sendable>(
        timeout: Duration = .seconds(20), _ body: @Sendable (AviarySession) async throws -> Value
    ) async throws -> Value {
        let session = try await cancellable { try await AviarySession(self, timeout: timeout) }
        return try await run({ try await body(session) }, finally: session.close)
    }

    /// Holds a lock while `body` runs. If the lock is lost, or could expire soon, `body` is cancelled.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - wait: The longest wait, also in an outage. Nil waits for ever.
    ///   - shared: Admits other shared holders.
    ///   - value: What other clients read.
    ///   - sessionTimeout: After this time without a renewal, the session expires.
    ///   - body: The work.
    /// - Returns: The result of `body`.
    /// - Throws: `lockBusy` or `unavailable` after `wait`, `lockLost`, a refusal,
    ///   `CancellationError`, or the error of `body`.
    public func withLock<Value: Sendable>(
        _ path: String, wait: Duration? = nil, shared: Bool = false, value: String = "",
        sessionTimeout: Duration = .seconds(20),
        _ body: @escaping @Sendable (AviaryLock) async throws -> Value
    ) async throws -> Value {
        let request = try Request(.POST, "locks", at: path).with(encoded: [
            "mode": shared ? "shared" : "exclusive", "value": value,
        ])
        return try await runHoldingLock(
            Candidacy(client: self, path: path, request: request, wait: wait),
            timeout: sessionTimeout, body: body)
    }

    /// Like `withLock`, for an election.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - value: What other clients read.
    ///   - sessionTimeout: After this time without a renewal, the session expires.
    ///   - body: The work.
    /// - Returns: The result of `body`.
    /// - Throws: `lockLost`, a refusal, `CancellationError`, or the error of `body`.
    public func withLeadership<Value: Sendable>(
        _ path: String, value: String, sessionTimeout: Duration = .seconds(20),
        _ body: @escaping @Sendable (AviaryLock) async throws -> Value
    ) async throws -> Value {
        let request = try Request(.POST, "elections", at: path).with(encoded: ["value": value])
        return try await runHoldingLock(
            Candidacy(client: self, path: path, request: request, wait: nil),
            timeout: sessionTimeout, body: body)
    }

    /// The value of an election's leader.
    ///
    /// - Parameter path: The znode's path.
    /// - Returns: Nil if there is no leader.
    /// - Throws: `unavailable`, or a refusal such as `denied`.
    public func leader(of path: String) async throws(AviaryError) -> String? {
        try await read(Request(.GET, "elections", at: path, ["consistency": "linearizable"]))?
            .decoded(as: DocumentValue.self)["leader"]?["text"]?.text
    }

    /// Keeps an ephemeral znode while `body` runs, and creates it again after an expiry.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - value: What other clients read.
    ///   - sessionTimeout: After this time without a renewal, the session expires.
    ///   - acl: The ACL of new znodes.
    ///   - body: The work.
    /// - Returns: The result of `body`.
    /// - Throws: A refusal, `CancellationError`, or the error of `body`. An outage is waited out.
    public func withRegistration<Value: Sendable>(
        _ path: String, _ value: String = "", sessionTimeout: Duration = .seconds(20),
        acl: [ACLEntry]? = nil,
        _ body: @Sendable () async throws -> Value
    ) async throws -> Value {
        try await withRegistration(path, value, sessionTimeout: sessionTimeout, acl: acl) { _ in
            try await body()
        }
    }

    /// Like the other `withRegistration`, and lets `body` change the value.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - value: What other clients read.
    ///   - sessionTimeout: After this time without a renewal, the session expires.
    ///   - acl: The ACL of new znodes.
    ///   - body: The work.
    /// - Returns: The result of `body`.
    /// - Throws: A refusal, `CancellationError`, or the error of `body`. An outage is waited out.
    public func withRegistration<Value: Sendable>(
        _ path: String, _ value: String = "", sessionTimeout: Duration = .seconds(20),
        acl: [ACLEntry]? = nil,
        _ body: @Sendable (AviaryRegistration) async throws -> Value
    ) async throws -> Value {
        let registrar = try Registrar(
            client: self, path: path, value: Array(value.utf8), sessionTimeout: sessionTimeout,
            acl: acl)
        let keeping = registrar.keepRegistered(
            try await cancellable { try await registrar.registerThroughOutages() })
        return try await run {
            try await body(registrar.znode)
        } finally: {
            registrar.znode.end()
            keeping.cancel()
            await keeping.value
        }
    }

    private func runHoldingLock<Value: Sendable>(
        _ candidacy: Candidacy, timeout: Duration,
        body: @escaping @Sendable (AviaryLock) async throws -> Value
    ) async throws -> Value {
        let lock = try await cancellable {
            try await candidacy.win(sessionTimeout: timeout, outlastsOutages: true)
        }
        let work = Task { try await body(lock) }
        let watcher = Task { if await lock.waitForLoss() != nil { work.cancel() } }
        let result = await withTaskCancellationHandler {
            await work.result
        } onCancel: {
            work.cancel()
        }
        watcher.cancel()
        let loss = lock.loss
        await lock.release()
        guard let loss else { return try result.get() }
        throw AviaryError(
            .lockLost, code: .lockLost, "\(candidacy.path) is no longer held: \(loss)",
            outcome: .unknown)
    }

    private func cancellable<Value>(_ start: () async throws -> Value) async throws -> Value {
        do { return try await start() } catch {
            try Task.checkCancellation()
            throw error
        }
    }

    private func run<Value>(_ body: () async throws -> Value, finally end: () async -> Void)
        async throws -> Value
    {
        let result: Result<Value, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        await end()
        return try result.get()
    }
}

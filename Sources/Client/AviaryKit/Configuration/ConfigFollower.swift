import Synchronization

/// The background work of a configuration object.
///
/// - Source: docs/guides/clients.md, "Configuration objects".
struct ConfigFollower<Value: Sendable>: Sendable {
    private typealias State = ConfigCache.State

    let shared: AviaryConfig<Value>.Shared
    private let client: EnsembleClient
    private let path: String
    private let fallback: Value
    private let localRead: Request
    private let cache: ConfigCache?
    private let decode: @Sendable (JSONTree) throws -> Value
    /// Where the value comes from; nil for the default.
    private var shown: State?
    private var poller: DocumentPoller
    private var ensembleName: EnsembleName = EnsembleName()
    /// Whether the value has come from the cache, before a callback could exist.
    private var isUnannounced: Bool = false
    private var hasSeenQuorum: Bool = false
    /// What was reported since the last good state.
    private var troubles: Set<String> = []

    init(
        client: EnsembleClient, path: String, fallback: Value, values: DocumentValue.Form,
        cache: String?,
        decode: @escaping @Sendable (JSONTree) throws -> Value
    ) throws(AviaryError) {
        poller = try DocumentPoller(client: client, path: path, values: values)
        localRead = try Request(document: path, values, isLocal: true)
        self.client = client
        self.path = path
        self.fallback = fallback
        self.decode = decode
        self.cache = cache.map {
            ConfigCache(
                file: $0, endpoints: client.endpoints.map(\.description), path: path, values: values
            )
        }
        shared = .init(fallback)
    }

    mutating func loadCache() {
        var cached: State?
        useCache("used") { cached = try $0.load() }
        if let cached { isUnannounced = decodeAndPublish(cached, isCurrent: false) }
    }

    mutating func run() async {
        var (backoff, hasFailed) = (Backoff(), false)
        while !Task.isCancelled {
            do {
                // The short limit lets the program learn of an outage soon, but outlasts one frozen node.
                let limit = poller.tag == nil ? min(client.timeout, .seconds(3)) : .zero
                try await poll(within: hasFailed ? nil : limit)
                (backoff, hasFailed) = (Backoff(), false)
            } catch {
                if Task.isCancelled { return }
                poller.reset()
                ensembleName = EnsembleName()
                hasFailed = true
                await handle(error)
                _ = await pause(backoff.next())
            }
        }
    }

    private var isLoaded: Bool { shared.state.withLock { $0.isLoaded } }

    private mutating func poll(within limit: Duration?) async throws(AviaryError) {
        let answer: Answer?
        do {
            answer = try await poller.poll(within: limit)
        } catch  where error.knownCode == .noNode {
            if !hasSeenQuorum { useCache("deleted") { try $0.discard() } }
            if !isLoaded, shown.take() != nil { publish(fallback, isCurrent: false) }
            hasSeenQuorum = true
            shared.state.withLock { ($0.isCurrent, $0.failure) = (false, nil) }
            return report("\(path) does not exist; waiting for it")
        }
        hasSeenQuorum = true
        shared.state.withLock { $0.confirmedAt = poller.confirmedAt }
        guard let answer else { return }
        let name = cache == nil ? nil : await ensembleName.read(from: client, at: answer.zxid)
        let state = State(
            document: try JSONTree(answer.body), zxid: answer.zxid ?? "", ensemble: name)
        if decodeAndPublish(state, isCurrent: true) {
            troubles = []
            useCache("written") { try $0.save(state) }
        }
        finishLoading()
    }

    private mutating func handle(_ error: AviaryError) async {
        shared.state.withLock { $0.isCurrent = false }
        if error.kind == .unavailable {
            report("no node is available; still trying")
            if !isLoaded, !hasSeenQuorum { await startFromStaleState() }
            return
        }
        report("\(error)")
        // A new protected child also gives `forbidden`, and does not spoil the last good value.
        if error.refusesCredentials, error.knownCode != .forbidden || !isLoaded {
            if !error.isOfExpiredToken { useCache("deleted") { try $0.discard() } }
            if !isLoaded, shown.take() != nil { publish(fallback, isCurrent: false) }
        }
        shared.state.withLock { $0.failure = error }
    }

    private mutating func startFromStaleState() async {
        var newest: State?
        for result in await localStates() {
            switch result {
            case .success(let state): if state.zxid > newest?.zxid ?? "" { newest = state }
            case .failure(let error): if error.refusesCredentials { return await handle(error) }
            }
        }
        if let newest, shown?.supersedes(newest) != true, decodeAndPublish(newest, isCurrent: false)
        {
            useCache("written") { try $0.save(newest) }
        }
        finishLoading()
    }

    private func localStates() async -> [Result<State, AviaryError>] {
        await withTaskGroup(of: Result<State, AviaryError>.self) { group in
            for node in client.knownNodes.all.map(client.only) {
                group.addTask {
                    do throws(AviaryError) {
                        return .success(
                            try await state(of: node.send(localRead, within: .zero), from: node))
                    } catch { return .failure(error) }
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
    }

    private func state(of answer: Answer, from nodes: EnsembleClient) async throws(AviaryError)
        -> State
    {
        State(
            document: try JSONTree(answer.body), zxid: answer.zxid ?? "",
            ensemble: cache == nil ? nil : await EnsembleName.fetch(nodes))
    }

    /// False if the decoder refuses the state.
    private mutating func decodeAndPublish(_ state: State, isCurrent: Bool) -> Bool {
        do {
            if shown?.document.json.utf8.elementsEqual(state.document.json.utf8) == true {
                shared.state.withLock { $0.isCurrent = isCurrent }
            } else {
                publish(try decode(state.document), isCurrent: isCurrent)
            }
            shown = state
            return true
        } catch {
            shared.state.withLock { $0.isCurrent = false }
            report("\(path): \(error); keeping the last value")
            return false
        }
    }

    private mutating func publish(_ value: Value, isCurrent: Bool) {
        isUnannounced = false
        let callbacks = shared.state.withLock { state in
            (state.value, state.isCurrent) = (value, isCurrent)
            return state.callbacks
        }
        for callback in callbacks { callback.call(value) }
    }

    private mutating func finishLoading() {
        let state = shared.state.withLock { $0 }
        if isUnannounced { publish(state.value, isCurrent: state.isCurrent) }
        shared.state.withLock { $0.isLoaded = shown != nil }
    }

    /// Trouble with the cache never stops a program.
    private mutating func useCache(_ verb: String, _ action: (ConfigCache) throws -> Void) {
        guard let cache else { return }
        do { try action(cache) } catch {
            report("the cache \(cache.file) is not \(verb): \(error)")
        }
    }

    private mutating func report(_ text: String) {
        if troubles.insert(text).inserted { client.report(text) }
    }
}

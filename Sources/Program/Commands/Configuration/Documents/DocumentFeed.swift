import AviaryKit
import JSON
import Jute

/// The states of a document for `exec` and `render`, which can begin during an outage.
struct DocumentFeed: Sendable {
    private let client: EnsembleClient
    private let path: ZnodePath
    private let options: FollowOptions
    private let values: Document.Values
    private let cache: DocumentCache?
    /// The last document of a node.
    private var lastRead: Document?
    /// What the cache had at the start.
    private(set) var cached: DocumentState?
    private var follower: DocumentFollower
    private var ensembleName: EnsembleName = EnsembleName()

    /// For how long a start waits for a quorum before it accepts a stale state. It outlasts one frozen node.
    private static let attemptTimeout: Duration = .seconds(3)
    private static let advice: String = "--stale or --cache FILE can start without a quorum"

    init(
        client: EnsembleClient, path: PathArgument, values: Document.Values, options: FollowOptions
    ) {
        let client = options.once ? client : client.withRandomNodeOrder()
        self.client = client
        self.path = path.path
        self.options = options
        self.values = values
        // Only the exact view tells a list from a text.
        follower = DocumentFollower(client, path.path, values: .exact)
        cache = options.cache.map {
            DocumentCache(
                file: $0, endpoints: client.endpoints.map(\.description), path: path.text,
                values: values)
        }
    }

    mutating func first() async throws(AviaryError) -> DocumentState {
        do {
            return try await loadInitialState()
        } catch {
            if ["unauthenticated", "forbidden"].contains(error.code), !error.isOfExpiredToken {
                cache?.discard()
            }
            throw error
        }
    }

    private mutating func loadInitialState() async throws(AviaryError) -> DocumentState {
        cached = cache?.load()
        let acceptsStale = options.stale || cache != nil
        var isKnownMissing = false
        repeat {
            do {
                let limit = options.once && !acceptsStale ? nil : Self.attemptTimeout
                let document = try await follower.current(within: limit)
                let state = await state(of: document)
                if let ours = cached?.ensemble, let theirs = state.ensemble, ours != theirs {
                    cached = nil
                }
                return state
            } catch  where error.knownCode == .noNode {
                isKnownMissing = true
                if cached.take() != nil { cache?.discard() }
                if options.once { throw error }
                follower.reportProblem("\(path) does not exist; waiting for it")
            } catch  where error.kind == .unavailable && !Task.isCancelled {
                if acceptsStale, !isKnownMissing, let state = try await newestStaleState(cached) {
                    return state
                }
                let hint = acceptsStale ? "there is no earlier state to start with" : Self.advice
                if options.once { throw AviaryError(.unavailable, "\(error)\n\(hint)") }
                follower.reportProblem("no node is available; still trying (\(hint))")
            }
        } while await pause(.milliseconds(500))
        throw AviaryError(.other, "interrupted")
    }

    /// - Returns: Nil if the task is cancelled.
    mutating func next() async -> DocumentState? {
        while let document = await follower.next(calm: options.calm) {
            if document != lastRead { return await state(of: document) }
        }
        return nil
    }

    /// Caches a state that has proved usable.
    func saveToCache(_ state: DocumentState) { cache?.save(state) }

    private mutating func state(of document: Document) async -> DocumentState {
        let name = cache == nil ? nil : await ensembleName.read(from: client, at: follower.zxid)
        lastRead = document
        return DocumentState(
            document: view(of: document), zxid: follower.zxid ?? "", ensemble: name)
    }

    private func view(of exact: Document) -> Document {
        values == .text ? exact.withListsOnOneLine.asTexts : exact.withListsOnOneLine
    }

    private func newestStaleState(_ cached: DocumentState?) async throws(AviaryError)
        -> DocumentState?
    {
        var local: DocumentState?
        let reads = client.knownNodes.all.map { node in
            Task { await localState(of: client.only(node)) }
        }
        for read in reads {
            if let state = try await read.value.get(), state.zxid > local?.zxid ?? "" {
                local = state
            }
        }
        let usesCache = cached?.supersedes(local) == true
        guard let state = usesCache ? cached : local else { return nil }
        let source = usesCache ? "the cache" : "a node's local state"
        printNotice(
            "warning: no quorum; starting with \(source) at \(state.zxid), which may be stale")
        return state
    }

    /// Nil if the node does not answer, or lacks the znode. A refusal is a failure.
    private func localState(of node: EnsembleClient) async -> Result<DocumentState?, AviaryError> {
        do {
            let answer = try await node.send(follower.localRead, within: .zero)
            return .success(
                DocumentState(
                    document: view(of: try Document(answer)), zxid: answer.zxid ?? "",
                    ensemble: cache == nil ? nil : await EnsembleName.fetch(node)))
        } catch {
            return error.refusesCredentials
                ? .failure(error) : .success(nil)
        }
    }
}

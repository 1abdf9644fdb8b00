/// Reads one state of a document after the other, and never an older one. It asks for patches, and
/// involves the leader only if the node has not just shown that it is current.
package struct DocumentPoller: Sendable {
    /// What the last poll has shown about the node.
    private enum Evidence {
        /// There was no poll, or it has failed. A quorum must confirm the state before any wait.
        case nothing
        /// No change came. The node may be cut off, which a linearizable read reveals.
        case silence
        case change(zxid: String, from: Endpoint?)
    }

    private let client: EnsembleClient
    private let reads: (confirmed: Request, local: Request)
    private var evidence: Evidence = .nothing
    /// `WriteCount.value` before the last poll.
    private var writes: Int = 0
    /// The last state. A missing document has no text.
    private var known: (tag: String, text: [UInt8]?)?
    /// When the request for the last answer was sent.
    private(set) var confirmedAt: ContinuousClock.Instant = .now

    package init(_ client: EnsembleClient, confirmed: Request, local: Request) {
        self.client = client
        reads = (confirmed, local)
    }

    init(client: EnsembleClient, path: String, values: DocumentValue.Form) throws(AviaryError) {
        try self.init(
            client, confirmed: Request(document: path, values),
            local: Request(document: path, values, isLocal: true))
    }

    var tag: String? { known?.tag }

    /// Makes the next poll return the present state at once, even if it is the same.
    package mutating func reset() { (known, evidence) = (nil, .nothing) }

    /// Polls once.
    ///
    /// - Parameters:
    ///   - wait: For how long the node may hold the request.
    ///   - limit: Replaces the timeout of the client.
    ///   - outlastsOutages: Waits for the end of an outage.
    /// - Returns: An answer with the whole document; nil if it is unchanged.
    /// - Throws: `no-node` while the document is missing, a refusal, or `unavailable`.
    package mutating func poll(
        wait: Duration = .seconds(10), within limit: Duration? = nil, outlastsOutages: Bool = false
    ) async throws(AviaryError) -> Answer? {
        var last = exchange(&evidence, with: .nothing)
        let writesBefore = exchange(&writes, with: client.writes.value)
        if writesBefore != writes, case .change = last { last = .silence }
        do throws(AviaryError) {
            if let answer = try await pollWithoutQuorum(after: last, wait) {
                evidence = wait > .zero ? .silence : last
                return try handleAnswer(answer)
            }
            var request = conditionalRequest(reads.confirmed)
            if case .silence = last { request = request.waitingAsSubscription(wait) }
            let answer =
                try await outlastsOutages
                ? client.sendUntilAnswered(request) : client.send(request, within: limit)
            evidence = .silence
            return try handleAnswer(answer)
        } catch  where error.knownCode == .noNode {
            (known, evidence) = ((Answer.tagOfMissing, nil), .silence)
            throw error
        }
    }

    /// Nil if a quorum must be asked instead.
    private func pollWithoutQuorum(after last: Evidence, _ wait: Duration) async throws(AviaryError)
        -> Answer?
    {
        guard case .change(let zxid, let node) = last, node == client.preferredEndpoint else {
            return nil
        }
        var request = conditionalRequest(reads.local).with(header: "Aviary-Min-Zxid", zxid)
            .waitingAsSubscription(
                wait)
        request.hasOneAttempt = true
        do {
            return try await client.send(request)
        } catch  where error.isTemporary || error.knownCode == .zxidDiverged {
            return nil
        }
    }

    private func conditionalRequest(_ read: Request) -> Request {
        read.with(header: "If-None-Match", known?.tag).with(
            header: "Accept",
            known?.text.map { _ in ReceivedPatch.mediaType + ", application/json" })
    }

    private mutating func handleAnswer(_ answer: Answer) throws(AviaryError) -> Answer? {
        confirmedAt = answer.sentAt
        if answer.status == 304 { return nil }
        var answer = answer
        let base = known?.text
        reset()
        let tag = try answer.requiredTag()
        if answer.header("Content-Type")?.hasPrefix(ReceivedPatch.mediaType) == true {
            guard let base else {
                throw AviaryError(.other, "the answer is a patch, though none was requested")
            }
            do { answer.body = try ReceivedPatch.apply(answer.body, to: base) } catch {
                client.report("a patch cannot be used (\(error)); reading the whole document")
                return nil
            }
        }
        known = (tag, answer.body)
        evidence = answer.zxid.map { .change(zxid: $0, from: answer.endpoint) } ?? .silence
        return answer
    }
}

// These sequences wait for the end of an outage, and end when their task is cancelled.
extension EnsembleClient {
    /// A document now and after each change, and nil while it does not exist. It never goes back.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - type: The type to decode.
    ///   - values: The form of the leaves.
    /// - Returns: A sequence that throws refusals. It reports and skips a state that does not fit
    ///   `type`.
    public func live<Value: Decodable & Sendable>(
        _ path: String, as type: Value.Type = DocumentValue.self, values: DocumentValue.Form? = nil
    ) -> AviaryChanges<Value?> {
        let values = valueForm(values)
        return AviaryChanges { (last: DocumentPoller?) throws(AviaryError) in
            var poller =
                if let last { last } else {
                    try DocumentPoller(
                        client: self.withRandomNodeOrder(), path: path, values: values)
                }
            let answer: Answer?
            do throws(AviaryError) {
                answer = try await poller.poll(outlastsOutages: true)
            } catch  where error.knownCode == .noNode {
                return (last?.tag == Answer.tagOfMissing ? [] : [nil], poller)
            }
            guard let answer else { return ([], poller) }
            do throws(AviaryError) {
                return ([try JSONTree(answer.body).decoded(as: Value.self)], poller)
            } catch {
                self.report("\(path): \(error); waiting for the next change")
                return ([], poller)
            }
        }
    }

    /// Follows the leader of an election.
    ///
    /// - Parameter path: The znode's path.
    /// - Returns: The value of the present leader and of each new one; nil while there is none. The
    ///   sequence throws refusals.
    public func leaders(_ path: String) -> AviaryChanges<String?> {
        let client = withRandomNodeOrder()
        // The position is the leader's token, and empty if there is no leader.
        return AviaryChanges { (known: String?) throws(AviaryError) in
            let request = try Request(.GET, "elections", at: path, ["consistency": "linearizable"])
            var tag: String?
            while true {
                let answer = try await client.read(
                    request.awaitingChange(of: tag), outlastsOutages: true)
                if answer?.status == 304 { continue }
                let leader = try answer?.decoded(as: DocumentValue.self)["leader"]
                let token = leader?["token"]?.text ?? ""
                if token != known { return ([leader?["text"]?.text], token) }
                if answer == nil, tag == Answer.tagOfMissing { _ = await pause(.seconds(1)) }
                tag = try answer?.requiredTag() ?? Answer.tagOfMissing
            }
        }
    }

    /// Every change after the zxid `since`, or after the loop has begun, once and in order. Fails with
    /// `cursor-expired` if the history no longer has the next one.
    ///
    /// - Parameters:
    ///   - path: The znode's path.
    ///   - since: The zxid of the last change that you know.
    ///   - scope: Which znodes count.
    /// - Returns: A sequence of the changes.
    public func events(_ path: String, since: String? = nil, scope: ZnodeEvent.Scope = .subtree)
        -> AviaryChanges<ZnodeEvent>
    {
        struct Page: Decodable {
            let events: [ZnodeEvent]
            let next: String
        }
        let spread = withRandomNodeOrder()
        return AviaryChanges { (cursor: String?) throws(AviaryError) in
            let request = Request(
                .GET, "/v1/events",
                query: [
                    "path": path, "scope": scope.rawValue, "include": "value",
                    "since": cursor ?? since,
                ])
            // Another node may lack this client's last writes, and would report them as new.
            let client = cursor ?? since == nil ? self : spread
            let page: Page = try await client.sendUntilAnswered(
                cursor == nil ? request : request.waitingAsSubscription()
            )
            .decoded()
            return (page.events, page.next)
        }
    }
}

/// Asks for the next elements only when the earlier ones are used.
public struct AviaryChanges<Element: Sendable>: AsyncSequence, AsyncIteratorProtocol, Sendable {
    /// Returns the next elements, and the sequence after them.
    private var poll: @Sendable () async throws(AviaryError) -> ([Element], Self)
    private var waiting: ArraySlice<Element> = []

    /// `read` returns the elements after a position, and the next position.
    init<Position: Sendable>(
        from position: Position? = nil,
        _ read: @escaping @Sendable (Position?) async throws(AviaryError) -> ([Element], Position)
    ) {
        poll = { () throws(AviaryError) in
            let (elements, next) = try await read(position)
            return (elements, Self(from: next, read))
        }
    }

    public func makeAsyncIterator() -> Self { self }

    /// Waits for an element, and throws a node's refusal. Nil if the task is cancelled.
    public mutating func next() async throws -> Element? {
        while waiting.isEmpty, !Task.isCancelled {
            do {
                let (elements, rest) = try await poll()
                (waiting, poll) = (elements[...], rest.poll)
            } catch  where Task.isCancelled {
                break
            }
        }
        return waiting.popFirst()
    }
}

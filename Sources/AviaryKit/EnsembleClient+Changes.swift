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
        _ path: String, as type: Value.Type = DocumentValue.self, values: DocumentValue.Form = .text
    ) -> AviaryChanges<Value?> {
        AviaryChanges { tag throws(AviaryError) in
            let poll = try Request(document: path, values).awaitingChange(of: tag)
            guard let answer = try await self.read(poll, isPatient: true) else {
                return (tag == Answer.tagOfMissing ? [] : [nil], Answer.tagOfMissing)
            }
            if answer.status == 304 { return ([], tag) }
            let next = try answer.requiredTag()
            do throws(AviaryError) {
                return ([try JSONTree(answer.body).decoded(as: Value.self, values)], next)
            } catch {
                self.report("\(path): \(error); waiting for the next change")
                return ([], next)
            }
        }
    }

    /// Follows the leader of an election.
    ///
    /// - Parameter path: The znode's path.
    /// - Returns: The value of the present leader and of each new one; nil while there is none. The
    ///   sequence throws refusals.
    public func leaders(_ path: String) -> AviaryChanges<String?> {
        // The position is the leader's token, and empty if there is no leader.
        AviaryChanges { known throws(AviaryError) in
            let request = try Request(.GET, "elections", at: path, ["consistency": "linearizable"])
            var tag: String?
            while true {
                let answer = try await self.read(request.awaitingChange(of: tag), isPatient: true)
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
        return AviaryChanges { cursor throws(AviaryError) in
            let request = Request(
                .GET, "/v1/events",
                query: [
                    "path": path, "scope": scope.rawValue, "include": "value",
                    "since": cursor ?? since,
                ])
            let page: Page = try await self.persist(cursor == nil ? request : request.waiting())
                .decoded()
            return (page.events, page.next)
        }
    }
}

/// Asks for the next elements only when the earlier ones are used.
public struct AviaryChanges<Element: Sendable>: AsyncSequence, AsyncIteratorProtocol, Sendable {
    typealias Poll =
        @Sendable (_ position: String?) async throws(AviaryError) -> ([Element], String?)

    private let poll: Poll
    private var position: String?
    private var waiting: ArraySlice<Element> = []

    init(_ poll: @escaping Poll) { self.poll = poll }

    public func makeAsyncIterator() -> Self { self }

    /// Waits for an element, and throws a node's refusal. Nil if the task is cancelled.
    public mutating func next() async throws -> Element? {
        while waiting.isEmpty, !Task.isCancelled {
            do {
                let (elements, next) = try await poll(position)
                (waiting, position) = (elements[...], next)
            } catch  where Task.isCancelled {
                break
            }
        }
        return waiting.popFirst()
    }
}

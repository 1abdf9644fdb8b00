// Both sequences wait for the end of an outage, and end when their task is cancelled.
extension EnsembleClient {
    /// A document now and after each change, and nil while it does not exist. It never goes back.
    public func live<Value: Decodable & Sendable>(
        _ path: String, as type: Value.Type = DocumentValue.self, values: DocumentValue.Form = .text
    ) -> AviaryChanges<Value?> {
        AviaryChanges { tag throws(AviaryError) in
            let request = try Request(
                .GET, "documents", at: path,
                ["consistency": "linearizable", "values": values.rawValue])
            let poll = tag == nil ? request : request.with(header: "If-None-Match", tag).waiting()
            guard let answer = try await self.read(poll, isPatient: true) else {
                return (tag == #""0""# ? [] : [nil], #""0""#)
            }
            if answer.status == 304 { return ([], tag) }
            guard answer.tag != nil else {
                throw AviaryError(.other, "a proxy has removed the ETag of the document")
            }
            return ([try answer.decoded(as: Value.self)], answer.tag)
        }
    }

    /// Every change after the zxid `since`, or after the loop has begun, once and in order. Fails with
    /// `cursor-expired` if the history no longer has the next one.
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

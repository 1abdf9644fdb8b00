package import APITypes
import Access
import Basics
import HTTPServer
import History
package import JSON
import Jute
import Node
package import Pipeline
import Replica
import Routes
import Synchronization
import ZnodeTree

/// `/v1/events` and `/v1/watchers`.
package struct EventsResource: Sendable {
    let node: any NodeInterface
    let past: PastReads
    let source: EventSource

    private static let maxLimit: Int64 = 10_000

    /// `GET /v1/events`: one batch of events, or a stream of events.
    package func readEvents(_ call: Call) throws(Problem) -> Reply {
        if let text = try call.query.text("credentials") {
            guard text == "required" else {
                throw Problem(.badParameter, "The parameter credentials can only be required.")
            }
            guard call.credentials.areGiven else { throw Problem(.unauthenticated) }
        }
        let limit = Int(try call.query.integer("limit", in: 1...Self.maxLimit) ?? 500)
        var reader = EventReader(
            filter: try EventFilter(call.query), credentials: call.credentials, source: source,
            limit: limit)
        for path in reader.filter.paths where !call.credentials.isAnonymous {
            try call.credentials.require(.read, at: path)
        }
        let accept = AcceptHeader(call.headers)
        if accept.listsExplicitly("text/event-stream")
            || accept.listsExplicitly("application/x-ndjson")
        {
            reader.limit = EventStream.pieceLimit
            reader.partsTransactions = true
            return try accept.listsExplicitly("text/event-stream")
                ? serverSentEvents(reader, call) : eventLines(reader, call)
        }
        let since = try call.query.text("since")
        let start = try startCursor(since, call)
        try node.checkServing()
        let polling = EventPolling(
            events: self, reader: reader, start: start, call: call, isFromOldest: since == "oldest",
            isFromNow: since == nil || since == "now")
        return try whenCursorApplied(start, for: call) { () throws(Problem) in
            // It can take long to skip the events that the filter leaves out. So do this on another
            // queue.
            try .run(aside: start.after < self.node.history.last, polling.start)
        }
    }

    /// Answers with a stream of Server-Sent Events. A browser's `EventSource` does not reconnect
    /// after an error status. So the stream opens even at a node that is cut off, and then ends with
    /// `bye`. If the client's cursor cannot be used, the first event of the stream reports this.
    private func serverSentEvents(
        _ reader: EventReader, _ call: Call
    ) throws(Problem) -> Reply {
        var start: EventCursor?
        var isReset = false
        do throws(Problem) {
            if let last = call.headers.values("Last-Event-ID").first {
                start = try startCursor(String(ascii: last) ?? "?", call)
            } else if let since = try call.query.text("since"), since != "now" {
                start = try startCursor(since, call)
            }
        } catch  where error.code == .cursorDiverged {
            isReset = true
        }
        guard let start, start.after < node.history.floor else {
            return .now(
                try EventStream.open(
                    .serverSentEvents, reader: reader, from: start, isReset: isReset, for: call))
        }
        // Do not redirect the client to another member: some browsers do not let a web page follow
        // a redirect to another origin.
        return past.waitForHistory(after: start.after, call) { isHere throws(Problem) in
            // If another member has the missing history, the stream waits until this node has
            // received it.
            let isGone = !isHere && !source.members.mayBackfill(historyAfter: start.after)
            return .now(
                try EventStream.open(
                    .serverSentEvents, reader: reader, from: start, isReset: isGone, for: call))
        }
    }

    private func eventLines(
        _ reader: EventReader, _ call: Call
    ) throws(Problem) -> Reply {
        let since = try call.query.text("since")
        let start = since == nil || since == "now" ? nil : try startCursor(since, call)
        try node.checkServing()
        try node.requireLeader()
        return try whenCursorApplied(start, for: call) { () throws(Problem) in
            .now(
                try EventStream.open(.lines, reader: reader, from: start, isReset: false, for: call)
            )
        }
    }

    /// The cursor for the parameter `since`.
    ///
    /// - Throws: `bad-parameter`, `cursor-diverged`, `node-behind`.
    private func startCursor(_ since: String?, _ call: Call) throws(Problem) -> EventCursor {
        switch since {
        case nil, "now": return node.cursor(node.history.last)
        case "oldest":
            // A member that is fetching its history would otherwise leave out the older events.
            guard let floor = source.members.floorAfterFetching,
                !source.members.isFetchingHistory || !call.credentials.isAnonymous
            else { throw Problem(.nodeBehind, "This node is still fetching its history.") }
            return node.cursor(floor)
        case .some(let text):
            guard var cursor = EventCursor(parsing: text) else {
                throw Problem(
                    .badParameter, "since is a cursor, a zxid, now or oldest.")
            }
            guard node.served.lineage?.mayContain(cursor.zxid) != false else {
                throw Problem(.cursorDiverged)
            }
            try node.checkHistory(of: cursor)
            // If this node does not know the history's name yet, keep the name in the cursor.
            if node.historyName != 0 { cursor.history = node.historyName }
            return cursor
        }
    }

    /// Continues when this node has applied the cursor's transaction. The client may have got the
    /// cursor from a node that is ahead of this one. If the history after the cursor is missing
    /// here, redirects the client to a member that has it.
    private func whenCursorApplied(
        _ cursor: EventCursor?, for call: Call, proceed: @escaping ReplyStep
    ) throws(Problem) -> Reply {
        guard let cursor else { return try proceed() }
        if cursor.after < node.history.floor {
            return past.waitForHistory(after: cursor.after, call) { isHere throws(Problem) in
                isHere ? try proceed() : .now(try self.redirectToMemberWithHistory(cursor, call))
            }
        }
        guard cursor.zxid > node.history.last else { return try proceed() }
        try node.requireLeader()
        return node.afterApplying(cursor.zxid, timeout: call.timeLeft) { outcome throws(Problem) in
            guard outcome == .ready else { throw Problem(.nodeBehind) }
            return try proceed()
        }
    }

    /// Redirects the client (307) to a member that still has the history after a cursor.
    ///
    /// Many clients do not send their credentials to the target of a redirect. The other member
    /// would then leave out the events that need these credentials, and the client would not notice
    /// this. So the new URL tells the other member to refuse a request without credentials.
    ///
    /// - Throws: `cursor-expired` if no member has this history. `node-behind` if a member may have
    ///   it, but cannot be asked now.
    func redirectToMemberWithHistory(_ cursor: EventCursor, _ call: Call) throws(Problem)
        -> HTTPResponse
    {
        let oldest = self.node.cursor(node.history.floor).text
        let current = self.node.cursor(node.history.last).text
        let isProtected = call.credentials.areGiven && !call.query.contains("credentials")
        return try past.redirectToMemberWithHistory(
            after: cursor.after, call, adding: isProtected ? "&credentials=required" : "",
            else: Problem(.cursorExpired, members: ["oldest": oldest, "current": current]))
    }
}

/// One request for a batch of events. If there are no events yet, the request waits for the next
/// ones.
private final class EventPolling: Sendable {
    private let reader: EventReader
    private let call: Call
    /// Whether the client wants to begin with the oldest events. If the node deletes some of them
    /// before they are read, the answer begins with the oldest events that are left.
    private let isFromOldest: Bool
    /// Whether the client wants only new events. It then has no cursor yet.
    private let isFromNow: Bool
    /// Where to read next. Between the cursor that the client has sent and this one, there are no
    /// events for the client.
    private let cursor: Mutex<EventCursor>
    /// After this time, the request reads no more files. The client then gets an answer without
    /// events, and continues from the cursor in this answer.
    private let latest: ContinuousClock.Instant

    private let events: EventsResource
    private var node: any NodeInterface { events.node }

    init(
        events: EventsResource, reader: EventReader, start: EventCursor, call: Call,
        isFromOldest: Bool,
        isFromNow: Bool
    ) {
        self.events = events
        self.reader = reader
        self.call = call
        self.isFromOldest = isFromOldest
        self.isFromNow = isFromNow
        cursor = Mutex(start)
        latest = .now + call.timeLeft
    }

    /// Reads events from disk until the cursor reaches the part of the history that is in memory.
    /// Then answers from memory, or waits for new events.
    func start() throws(Problem) -> Reply {
        guard case .onDisk = reader.quick.read(from: cursor.withLock { $0 }) else {
            let plan = LongPoll.Plan(kind: "events", interests: reader.filter.interests) {
                trigger throws(Problem) in
                try self.attempt(trigger)
            }
            return try .answerOrWait(call, plan)
        }
        let hasLeft: @Sendable () -> Bool = { self.call.client.hasLeft }
        return .later { [self] pending in
            reader.read(from: cursor.withLock { $0 }, hasLeft: hasLeft) { outcome in
                pending.resumeAndFlush { () throws(Problem) in try self.handleReadOutcome(outcome) }
            }
        }
    }

    private func handleReadOutcome(_ outcome: EventReader.Outcome) throws(Problem) -> Reply {
        switch outcome {
        case .batch(let batch)
        where batch.events.isEmpty && (batch.hasMore || call.wait != nil)
            && ContinuousClock.now < latest:
            if call.client.hasLeft { throw Problem(.abandoned) }
            cursor.withLock { $0 = batch.next }
            return try start()
        case .batch(let batch):
            if batch.events.isEmpty, !batch.hasMore { try node.requireLeader() }
            return .now(answer(batch))
        case .expired(let floor) where isFromOldest && floor > cursor.withLock({ $0.zxid }):
            cursor.withLock { $0.advance(through: floor) }
            return try start()
        case .expired:
            return .now(try events.redirectToMemberWithHistory(cursor.withLock { $0 }, call))
        case .onDisk, .slow:
            if call.client.hasLeft { throw Problem(.abandoned) }
            guard let found = try attempt(.deadline(quietThrough: nil)) else {
                preconditionFailure("the last attempt answers")
            }
            return try found.makeReply()
        }
    }

    private func answer(_ batch: EventBatch) -> HTTPResponse {
        let size = 128 + 448 * batch.events.count
        return call.json(zxid: node.servedZxid, reserving: size) { json in
            json.objects("events", elements: batch.events) { json, event in
                event.write(to: &json, reader.filter)
            }
            json.member("next", batch.next.text)
            json.member("more", batch.hasMore)
            if reader.filter.paths.count == 1,
                let path = reader.filter.paths.first
            {
                json.member("hint", ifPresent: ErrorHints.scopeHint(of: path, call))
            }
        }
    }

    /// Tries to answer from the history in memory.
    ///
    /// - Returns: Nil if the request has to continue waiting.
    private func attempt(_ trigger: PollTrigger) throws(Problem) -> PollResult? {
        // Advance the cursor even if there are no events for the client. An old cursor expires when
        // the node deletes the events after it from its history.
        cursor.withLock { $0.advance(after: trigger) }
        // Other requests wait for this thread. So only find out here whether there are events, and
        // how many. If there are many, the answer is made on another queue.
        var first = reader.quick
        first.limit = InlineWork.znodes
        first.partsTransactions = true
        while true {
            let start = cursor.withLock { $0 }
            switch first.read(from: start) {
            case .batch(let batch) where batch.events.isEmpty:
                cursor.withLock { $0 = batch.next }
                if batch.hasMore { continue }
                // Only a node with a leader knows that nothing has happened.
                try node.requireLeader()
                return trigger.isLast ? .answer(answer(batch)) : nil
            case .batch(let batch):
                // If `first` has not read all events, `next` has a position in a transaction.
                let hasAll = batch.next.position == nil
                let isLong = !hasAll || batch.isLong(reader.filter)
                if isLong || batch.events.count >= reader.limit {
                    return deferredRead(from: start, isLong: isLong)
                }
                return .maker { .now(self.answer(batch)) }
            case .slow:
                return deferredRead(from: start, isLong: true)
            case .onDisk:
                // While the request waited, the node removed the events after the cursor from
                // memory. So answer without events. The client sends another request with this
                // cursor, and `start()` then reads the events from disk.
                return .answer(answer(EventBatch(next: start, hasMore: true)))
            case .expired where isFromNow:
                // While the request waited, this node received a leader's whole state, so it lacks
                // the events after `start`. Do not redirect the client: its URL has no cursor, so
                // another member would begin with later events. Send the cursor to the client
                // instead.
                return .answer(answer(EventBatch(next: start, hasMore: true)))
            case .expired(let floor) where isFromOldest && floor > start.zxid:
                cursor.withLock { $0.advance(through: floor) }
            case .expired:
                return .answer(try events.redirectToMemberWithHistory(start, call))
            }
        }
    }

    /// Reads a whole batch when the answer is made. Until then, only the cursor needs memory.
    private func deferredRead(from start: EventCursor, isLong: Bool) -> PollResult {
        .maker(isLong: isLong) {
            guard case .batch(let batch) = self.reader.read(from: start) else {
                return .now(self.answer(EventBatch(next: start, hasMore: true)))
            }
            return .now(self.answer(batch))
        }
    }
}

extension EventsResource {
    /// `GET /v1/watchers`, for administrators: the requests that wait, and what they wait for.
    package func readWatchers(_ call: Call) throws(Problem) -> Reply {
        .queue(.reading) { () throws(Problem) in
            let watchers = self.node.waits.descriptions
            let size = 64 + 192 * watchers.count
            return .now(
                call.json(zxid: node.servedZxid, reserving: size) { json in
                    json.member("watchers", watchers)
                })
        }
    }
}

extension WaitService.Description: JSONWritable {
    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("kind", kind)
            json.member("paths", interests.map(\.path))
            json.member("scope", interests.first?.scope.rawValue)
            json.member("since", since)
            json.member("address", address)
            json.member("name", ifPresent: name)
            json.member("session", session)
        }
    }
}

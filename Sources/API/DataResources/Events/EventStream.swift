import APITypes
import Dispatch
import HTTPServer
import History
import JSON
import Jute
import Node
import Pipeline
import Synchronization

/// Sends each event when it happens, either as a Server-Sent Event or as a line with a JSON object.
///
/// A stream keeps only its position in the history. When the connection has taken one piece, the
/// stream reads the next piece from the history. So a slow client uses memory for only one piece,
/// and does not delay other clients. A client misses events only if this node deletes them from its
/// history before the client has read them.
final class EventStream: Sendable {
    enum Form: Sendable {
        case serverSentEvents
        /// One JSON object per line. If the request says how long to wait (`?wait=30s`), the stream
        /// ends after this time. Otherwise it ends when the client has all present events.
        case lines
    }

    private struct State {
        var cursor: EventCursor
        var progress = EventProgress()
        /// The last cursor that was sent to the client.
        var told: EventCursor?
        var wait: WaitService.ID?
        /// Whether the connection has taken the last piece and has buffer space for the next one.
        var isDrained = false
        /// Whether another thread is preparing the next piece: it reads from the disk, or it makes
        /// the piece on the queue `catchingUp`.
        var isReading = false
        /// Whether the stream waits for history that is missing on this node. Another member may
        /// send it.
        var isIncomplete = false
        /// The cursor at which the stream last waited for missing history. The stream does not wait
        /// a second time at the same cursor.
        var missing: EventCursor?
        /// The value of `ChangeHistory.revocations` when the stream began, or when the stream last
        /// told the client to read the current state. If the present value is higher, the client
        /// may have got events that were wrong or never committed.
        var revocations: Int
        var isOver = false
        /// The size of a long piece that the client has not received yet. 0 if there is none.
        var unreadBytes = 0
        /// If this is not nil, the stream ends when the client has all present events. The text
        /// tells the client why the stream has ended.
        var ending: String?
    }

    private let form: Form
    private let reader: EventReader
    private let stream: HTTPBodyStream
    /// Keeps the client's session alive.
    private let use: SessionUse?
    private let state: Mutex<State>

    private var source: EventSource { reader.source }

    private static let heartbeat = Duration.seconds(15)
    /// The largest number of events in a piece.
    static let pieceLimit = 64

    private init(form: Form, reader: EventReader, start: EventCursor?, call: Call) {
        let (source, stream) = (reader.source, HTTPBodyStream())
        self.form = form
        self.reader = reader
        self.stream = stream
        // The stream of a revoked client ends only after its present piece, which the client can
        // read very slowly. So the session is not renewed that long.
        use = source.node.sessionUses.begin(call.session) { [credentials = call.credentials] in
            source.authenticator.isCurrent(credentials) ? stream.peerSilence : nil
        }
        state = Mutex(
            State(
                cursor: start ?? source.node.cursor(source.node.history.last),
                revocations: source.node.history.revocations))
    }

    /// Opens a stream.
    ///
    /// - Parameters:
    ///   - form: How events are written.
    ///   - reader: Reads the events.
    ///   - start: The cursor at which the stream begins. Nil means the present end of the history.
    ///   - isReset: True if the client's cursor cannot be used. The stream then tells the client to
    ///     read the current state, and continues at the present end of the history.
    ///   - call: The request.
    /// - Returns: The answer, whose body is the stream.
    /// - Throws: `busy` if too many requests are waiting.
    static func open(
        _ form: Form, reader: EventReader, from start: EventCursor?, isReset: Bool,
        for call: Call
    ) throws(Problem) -> HTTPResponse {
        let opened = EventStream(form: form, reader: reader, start: start, call: call)
        let id = try reader.source.node.beginWait(
            call, kind: form == .lines ? "lines" : "stream", interests: reader.filter.interests,
            for: form == .serverSentEvents ? heartbeat : call.wait, signal: opened.handleSignal)
        opened.begin(id, fromNow: start == nil, isReset: isReset, waits: call.wait != nil)
        let type: StaticString = form == .lines ? "application/x-ndjson" : "text/event-stream"
        return call.streamed(opened.stream, type)
    }

    /// Starts the stream. It is already registered for changes, so it misses no change from now on.
    /// If `fromNow` is true, the stream begins at the present end of the history.
    private func begin(_ id: WaitService.ID, fromNow: Bool, isReset: Bool, waits: Bool) {
        state.withLock { state in
            state.wait = id
            if fromNow {
                state.cursor = source.node.cursor(source.node.history.last)
            }
            if isReset { resetToNow(&state) }
            switch form {
            case .serverSentEvents: if !isReset { sendCursor("bookmark", &state) }
            case .lines: if !waits { state.ending = "caught-up" }
            }
        }
        // The HTTP thread must not wait for the lock while the waits thread filters many events.
        stream.onClosed {
            self.source.node.waits.perform { self.state.withLock { self.close(&$0) } }
        }
        // The server calls this when it stops.
        stream.onStopping {
            self.state.withLock { state in
                if !state.isOver { self.closeEarly("stopping", &state) }
            }
        }
        stream.onDrained {
            self.state.withLock { state in
                state.isDrained = true
                self.releaseMemory(&state)
                self.pump(&state, prefersAside: true)
            }
        }
    }

    /// Reads the next events and sends them on another thread. It can
    /// take long to skip the events that the client does not want, so the read holds no lock.
    private func pumpInBackground(_ state: inout State) {
        state.isReading = true
        source.catchingUp.async { [cursor = state.cursor, progress = state.progress] in
            let isOver: @Sendable () -> Bool = { self.state.withLock { $0.isOver } }
            if isOver() { return self.resumeAfterBackgroundRead(.slow) }
            // The batch is sent in the same job. Many batches in a queue could fill the memory.
            self.reader.read(
                from: cursor, progress, hasLeft: isOver, complete: self.resumeAfterBackgroundRead)
        }
    }

    /// Continues the stream with what `pumpInBackground` has read.
    private func resumeAfterBackgroundRead(_ outcome: EventReader.Outcome) {
        state.withLock { state in
            state.isReading = false
            if state.isOver { return endWait(&state) }
            let before = state.cursor
            // The token or the history may have been revoked while the job was in the queue.
            if source.authenticator.isCurrent(reader.credentials),
                state.revocations == source.node.history.revocations
            {
                handleReadOutcome(outcome, &state, isAside: true)
            }
            // If the cursor has not moved, the same read would be repeated forever.
            pump(&state, prefersAside: state.cursor != before)
        }
        source.context.flush()
    }

    // MARK: Signals

    private func handleSignal(_ signal: WaitService.Signal) {
        state.withLock { state in
            guard !state.isOver else { return }
            if isIdle(state) { state.cursor.advance(after: signal) }
            if signal.isLast { handleDeadline(&state) }
            pump(&state)
        }
    }

    /// Whether the stream can send a new piece now: the connection has buffer space, and the stream is
    /// neither reading a piece nor waiting for missing history.
    private func isIdle(_ state: State) -> Bool {
        state.isDrained && !state.isReading && !state.isIncomplete
    }

    private func handleDeadline(_ state: inout State) {
        switch form {
        case .lines:
            state.ending = "wait"
        case .serverSentEvents:
            if let wait = state.wait {
                source.node.waits.resetDeadline(wait, by: EventStream.heartbeat)
            }
            // Send nothing more to a client that does not read.
            guard state.isDrained, !state.isReading else { return }
            if state.told != state.cursor {
                sendCursor("bookmark", &state)
            } else {
                // Send a line that begins with a colon, which clients ignore. It shows that the
                // connection still works.
                send(Array(":\n\n".utf8), &state)
            }
        }
    }

    // MARK: Writing

    /// Sends the next piece if there are new events and the connection has buffer space.
    ///
    /// - Parameters:
    ///   - state: The state of this stream.
    ///   - prefersAside: Whether new transactions must be read by `pumpInBackground`.
    private func pump(_ state: inout State, prefersAside: Bool = false) {
        guard isIdle(state), !state.isOver else { return }
        guard source.authenticator.isCurrent(reader.credentials) else {
            return closeEarly("revoked", &state)
        }
        guard state.revocations == source.node.history.revocations else {
            return handleExpiredCursor(&state)
        }
        // When the stream was opened, this node perhaps did not know yet to which ensemble it
        // belongs.
        if state.cursor.history == 0 { state.cursor.history = source.node.historyName }
        guard [0, state.cursor.history].contains(source.node.historyName) else {
            return handleExpiredCursor(&state)
        }
        if prefersAside, state.cursor.after < source.node.history.last {
            return pumpInBackground(&state)
        }
        handleReadOutcome(
            reader.quick.read(from: state.cursor, state.progress), &state, isAside: false)
    }

    private func handleReadOutcome(
        _ outcome: EventReader.Outcome, _ state: inout State, isAside: Bool
    ) {
        switch outcome {
        case .batch(let batch) where !isAside && batch.isLong(reader.filter):
            pumpInBackground(&state)
        case .batch(let batch):
            let before = state
            (state.cursor, state.progress) = (batch.next, batch.progress)
            if !batch.events.isEmpty {
                let bytes = encodeEvents(batch.events, &state)
                if reserveMemory(bytes.count, &state) {
                    send(bytes, &state)
                } else {
                    state = before
                    closeEarly("busy", &state)
                }
            } else if batch.hasMore {
                // The filter has left out all events of this batch. Read the next batch later, so
                // that other streams can run first.
                pumpInBackground(&state)
            } else if source.node.isCutOff {
                closeEarly("electing", &state)
            } else if let ending = state.ending {
                finish(ending, &state)
            }
        case .expired:
            let cursor = state.cursor
            if state.missing != cursor, source.members.mayBackfill(historyAfter: cursor.after) {
                waitForHistory(&state)
            } else {
                handleExpiredCursor(&state)
            }
        case .onDisk, .slow:
            pumpInBackground(&state)
        }
    }

    /// Waits until another member has sent the missing history. Usually this takes about a second,
    /// but a large history takes more than a minute.
    private func waitForHistory(_ state: inout State) {
        state.isIncomplete = true
        let cursor = state.cursor
        Task {
            var looks = 0
            while looks < EventStream.maxLooks, source.node.history.floor > cursor.after,
                !self.state.withLock({ $0.isOver }),
                // Check whether another member can still send the history. Do this only every tenth
                // time, because the check has to parse the members' reports.
                looks % 10 > 0 || source.members.mayBackfill(historyAfter: cursor.after),
                (try? await Task.sleep(for: .milliseconds(100))) != nil
            {
                looks += 1
            }
            source.node.waits.perform {
                self.state.withLock { state in
                    state.isIncomplete = false
                    state.missing = cursor
                    self.pump(&state)
                }
            }
        }
    }

    /// How many times `waitForHistory` checks whether the missing history has arrived: ten times a
    /// second for three minutes.
    private static let maxLooks = 1_800

    private func handleExpiredCursor(_ state: inout State) {
        switch form {
        case .serverSentEvents: resetToNow(&state)
        case .lines: finish("expired", &state)
        }
    }

    private func send(_ bytes: [UInt8], _ state: inout State) {
        state.isDrained = false
        stream.write(bytes, flush: false)
    }

    private func encodeEvents(_ events: [Event], _ state: inout State) -> [UInt8] {
        // Perhaps this node did not know the name of the history yet when the stream began.
        if state.cursor.history == 0 { state.cursor.history = source.node.historyName }
        let history = state.cursor.history
        var bytes: [UInt8] = []
        bytes.reserveCapacity(512 * events.count)
        for event in events {
            let cursor = event.cursor(history)
            state.told = cursor
            let json = JSONWriter.object(reserving: 448) { json in
                event.write(to: &json, reader.filter)
                if form == .lines { json.member("cursor", cursor.text) }
            }
            switch form {
            case .serverSentEvents:
                bytes.append(event: event.kind.rawValue, id: cursor.text, data: json)
            case .lines:
                bytes.append(contentsOf: json)
                bytes.append(UInt8(ascii: "\n"))
            }
        }
        return bytes
    }

    /// Sends the present cursor to the client. Otherwise, a client that gets no events would keep
    /// an old cursor, which expires after some time.
    private func sendCursor(_ event: String, hasID: Bool = true, _ state: inout State) {
        state.told = state.cursor
        let json = JSONWriter.object { $0.member("cursor", state.cursor.text) }
        var message: [UInt8] = []
        message.append(event: event, id: hasID ? state.cursor.text : nil, data: json)
        send(message, &state)
    }

    /// Tells the client to read the current state, because the events after its cursor are not
    /// available. The stream then continues at the present end of the history.
    private func resetToNow(_ state: inout State) {
        state.revocations = source.node.history.revocations
        state.cursor = source.node.cursor(source.node.history.last)
        sendCursor("reset", &state)
    }

    private func finish(_ reason: String, _ state: inout State) {
        let json = JSONWriter.object { json in
            json.member("end", reason)
            json.member("next", state.cursor.text)
        }
        send(json + [UInt8(ascii: "\n")], &state)
        close(&state)
    }

    private func close(_ state: inout State) {
        stream.finish(flush: false)
        state.isOver = true
        releaseMemory(&state)
        // A job in a queue keeps the stream in memory. So it counts as a wait until the job ends.
        if !state.isReading { endWait(&state) }
    }

    private func endWait(_ state: inout State) {
        if let wait = state.wait.take() { source.node.waits.end(wait) }
    }

    /// Ends the stream early. The last message contains the cursor, so that the client can
    /// reconnect and get the later events.
    private func closeEarly(_ reason: String, _ state: inout State) {
        switch form {
        case .serverSentEvents:
            sendCursor("bye", hasID: false, &state)
            close(&state)
        case .lines:
            finish(reason, &state)
        }
    }

    // MARK: Memory

    /// Reserves memory for a long piece. The limit is for all streams together, so that many slow
    /// clients with large values cannot use up the memory. Short pieces are not counted.
    ///
    /// - Returns: Whether the piece can be sent. Always true if no other long piece is being sent.
    private func reserveMemory(_ bytes: Int, _ state: inout State) -> Bool {
        guard bytes > InlineWork.bytes else { return true }
        let total = source.unreadEvents.add(bytes, ordering: .relaxed).newValue
        state.unreadBytes = bytes
        if total <= source.context.options.unreadEventBytes || total == bytes { return true }
        releaseMemory(&state)
        return false
    }

    private func releaseMemory(_ state: inout State) {
        guard state.unreadBytes > 0 else { return }
        source.unreadEvents.subtract(state.unreadBytes, ordering: .relaxed)
        state.unreadBytes = 0
    }
}

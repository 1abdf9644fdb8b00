import History
import Jute
import NodeCore
import Replica
import Zab
import ZnodeTree

/// A client with at most one session. It uses different nodes, one after the other. All clients
/// write the same few znodes.
///
/// The client sends one request at a time. It waits until the answer arrives, the node's process
/// ends, or the client's own time limit is reached. A request without an answer can still take
/// effect later.
final class SimulatedClient {
    let number: Int
    let hasSession: Bool
    var session: SessionID?
    var isOpening = false
    /// The request whose answer the client waits for, with the node and the process that received
    /// this request.
    var waitsFor: (node: SimulatedNode, life: Int, request: Int)?
    /// The node that the client uses as long as this node answers.
    var home: SimulatedNode?
    var deadline: Int64 = 0
    /// Requests that the client has given up, although their nodes think that it still waits.
    var givenUpUnheard: Set<Int> = []
    /// If this is set, the client sends nothing until the time `until`. Then it asks `node` whether
    /// its session still exists.
    var rest: (node: SimulatedNode, until: Int64)?
    /// For each znode, the last mzxid that the client has seen.
    var tags: [ZnodePath: Zxid] = [:]

    init(number: Int, hasSession: Bool) {
        self.number = number
        self.hasSession = hasSession
    }

    /// Makes a function that tells a node whether the client has given up a request. The function
    /// returns false for the requests in `givenUpUnheard`.
    func makeAbandonmentCheck(_ request: Int) -> @Sendable () -> Bool {
        let connection = Connection(client: self)
        return {
            connection.client.waitsFor?.request != request
                && !connection.client.givenUpUnheard.contains(request)
        }
    }

    // `@unchecked Sendable` is correct, because a simulation runs on a single thread.
    private struct Connection: @unchecked Sendable {
        let client: SimulatedClient
    }
}

extension WriteAttempt {
    enum Plan: CaseIterable {
        case putAnything, putNew, putIfSame, delete, deleteIfSame, transaction, ephemeral
    }
}

extension NodeSimulation {
    private static let timeout: Int64 = 3_000
    static let keys = HistoryChecker.clientPaths.filter { $0.text.hasPrefix("/key") }
    static let ephemerals = HistoryChecker.clientPaths.filter { $0.text.hasPrefix("/ephemeral") }

    func nextRequestNumber() -> Int {
        lastAttempt += 1
        return lastAttempt
    }

    /// Lets a client send its next request. The client sends nothing while it waits for an answer
    /// or has to be silent. This method calls itself again after a random pause.
    func step(_ client: SimulatedClient) {
        after(1 + randomDelay(faults.pause)) { [self] in step(client) }
        if let rest = client.rest {
            guard now >= rest.until else { return }
            client.rest = nil
            guard client.session == nil || client.isOpening else {
                client.deadline = now + 2 * Self.timeout
                return confirmSession(client, at: rest.node)
            }
        }
        if let request = client.waitsFor {
            let isThere = request.node.isRunning && request.node.life == request.life
            if isThere, now < client.deadline { return }
            if isThere {
                count(.clientGaveUp)
                // A paused node notices the closed connection when it continues. Any other node
                // notices it only in half of the cases. The other half simulates a broken network.
                if request.node.pause == 0, random.oneIn(2) {
                    client.givenUpUnheard.insert(request.request)
                }
            }
            client.waitsFor = nil
            client.home = nil
        }
        if client.home?.isRunning != true || random.oneIn(10) {
            client.home = nodes.randomElement(using: &random)
        }
        guard now >= quietUntil, let node = client.home, node.isRunning else { return }
        let timeouts = [
            randomDelay(500), randomDelay(Self.timeout), 2 * Self.timeout, 2 * Self.timeout,
        ]
        client.deadline = now + (timeouts.randomElement(using: &random) ?? 0)
        switch Int.random(in: 0..<12, using: &random) {
        case 0, 1:
            readLinearizably(at: node, for: client)
        case 2 where client.session != nil && !client.isOpening:
            if random.oneIn(3) {
                closeSession(client, at: node)
            } else {
                confirmSession(client, at: node)
            }
        default:
            guard client.hasSession, client.session == nil || client.isOpening else {
                guard let plan = WriteAttempt.Plan.allCases.randomElement(using: &random) else {
                    return
                }
                return write(plan, at: node, for: client)
            }
            openSession(client, at: node)
        }
    }

    /// Sends a client's request. The client continues when the answer arrives.
    func sendRequest<Outcome: Sendable>(
        _ node: SimulatedNode, for client: SimulatedClient?, request: Int,
        send: @escaping (Replica, @escaping @Sendable (Outcome) -> Void) -> Void,
        then: @escaping (Outcome) -> Void
    ) {
        client?.waitsFor = (node, node.life, request)
        let complete = node.makeCompletion(request) { (outcome: Outcome) in
            then(outcome)
            if client?.waitsFor?.request == request { client?.waitsFor = nil }
        }
        node.deliver(node.life, isFromClient: true) { replica, _ in
            node.unanswered.insert(request)
            send(replica, complete)
        }
    }

    // MARK: Writes

    func write(
        _ plan: WriteAttempt.Plan, at node: SimulatedNode, for client: SimulatedClient? = nil,
        then: @escaping (WriteOutcome) -> Void = { _ in }
    ) {
        var attempt = WriteAttempt(number: nextRequestNumber(), floor: historyChecker.floor)
        if let session = client?.session {
            attempt.source = WriteAttempt.Source(session: session, node: node.id, life: node.life)
        }
        guard let write = prepare(plan, attempt: &attempt, client: client) else { return }
        historyChecker.recordStart(attempt)
        let session = client?.session
        var caller = Caller(identities: [], session: session)
        if let client { caller.hasLeft = client.makeAbandonmentCheck(attempt.number) }
        addTrace("client \(client?.number ?? -1) sends \(attempt.number) to \(node.id): \(write)")
        sendRequest(node, for: client, request: attempt.number) { [self] replica, complete in
            if let session { replica.touch(session, now: now) }
            // Sometimes writes must wait in the node, because its history is behind.
            if !haveAllComeBack, let history = node.process?.history, history.backlog == .small,
                random.oneIn(30)
            {
                history.behindUntil = now + randomDelay(1_400)
            }
            node.core?.submit(write, caller, timeout: Self.timeout, complete: complete)
        } then: { [self] (outcome: WriteOutcome) in
            handleAnswer(attempt, outcome: outcome, at: node, client: client)
            then(outcome)
        }
    }

    private func prepare(
        _ plan: WriteAttempt.Plan, attempt: inout WriteAttempt, client: SimulatedClient?
    ) -> Write? {
        guard let path = Self.keys.randomElement(using: &random),
            let other = Self.keys.filter({ $0 != path }).randomElement(using: &random),
            let ephemeral = Self.ephemerals.randomElement(using: &random)
        else { return nil }
        let data = attempt.data
        switch plan {
        case .putAnything:
            attempt.written = [path]
            return .put(path, data: data, .none, nil)
        case .putNew:
            attempt.written = [path]
            attempt.requirements = [(path, .missing)]
            return random.oneIn(2)
                ? .put(path, data: data, .isMissing, nil)
                : .create(path, data: data, CreateOptions())
        case .putIfSame:
            guard let tag = client?.tags[path] else { return nil }
            attempt.written = [path]
            attempt.requirements = [(path, .mzxid(tag))]
            return .put(path, data: data, .mzxid([tag]), nil)
        case .delete:
            attempt.deleted = [path]
            attempt.requirements = [(path, .present)]
            return .delete(path, .none, recursive: false)
        case .deleteIfSame:
            guard let tag = client?.tags[path] else { return nil }
            attempt.deleted = [path]
            attempt.requirements = [(path, .mzxid(tag))]
            return .delete(path, .mzxid([tag]), recursive: false)
        case .transaction:
            guard let tag = client?.tags[path] else { return nil }
            attempt.written = [path, other]
            attempt.requirements = [(path, .mzxid(tag)), (other, .present)]
            return .transaction([
                TransactionStep(.setData(path: path, data: data, version: -1), .mzxid([tag])),
                TransactionStep(.setData(path: other, data: data, version: -1)),
            ])
        case .ephemeral:
            guard client?.session != nil else { return nil }
            attempt.written = [ephemeral]
            let mode = CreateOperation.Mode.ephemeral(sequential: false)
            return .put(ephemeral, data: data, .none, CreateOptions(mode: mode))
        }
    }

    private func handleAnswer(
        _ attempt: WriteAttempt, outcome: WriteOutcome, at node: SimulatedNode,
        client: SimulatedClient?
    ) {
        addTrace("write \(attempt.number) at \(node.id): \(text(outcome))")
        if node.id == stranger {
            if case .committed = outcome { fail("\(node.id), a stranger, commits") }
            return
        }
        runCheck("\(node.id) answers") { () throws(PropertyViolation) in
            switch outcome {
            case .committed(let committed):
                count(.writeAcknowledged)
                if !attempt.requirements.isEmpty { count(.conditionHeld) }
                if !attempt.deleted.isEmpty { count(.deletion) }
                if attempt.written.count > 1 { count(.transactionCommitted) }
                if Self.ephemerals.contains(where: attempt.written.contains) {
                    count(.ephemeralCreated)
                }
                try historyChecker.recordAcknowledged(attempt, committed.zxid)
                for path in attempt.written { client?.tags[path] = committed.zxid }
            case .refused(let refusal):
                try handleRefusal(attempt, reason: refusal.reason, at: node, client: client)
            case .unavailable:
                count(.writeDenied)
                try historyChecker.recordNotApplied(attempt)
            case .unknown:
                count(.writeUnknown)
            }
        }
    }

    private func handleRefusal(
        _ attempt: WriteAttempt, reason: WriteOutcome.Reason, at node: SimulatedNode,
        client: SimulatedClient?
    ) throws(PropertyViolation) {
        switch reason {
        case .sessionMoved:
            count(.sessionMoved)
            try historyChecker.recordNotApplied(attempt)
        case .sessionExpired:
            try historyChecker.recordNotApplied(attempt)
            client?.session = nil
        case .noSpace:
            count(.growthRefused)
            try historyChecker.recordNotApplied(attempt)
        case .contended:
            try historyChecker.recordNotApplied(attempt)
        case .conditionFailed, .code(.noNode), .code(.nodeExists):
            count(.conditionFailed)
            try historyChecker.checkRefusal(attempt, through: node.served)
        default:
            throw PropertyViolation("write \(attempt.number) is refused: \(reason)")
        }
    }

    private func text(_ outcome: WriteOutcome) -> String {
        switch outcome {
        case .committed(let committed): "committed at \(committed.zxid)"
        case .refused(let refusal): "refused, \(refusal.reason)"
        case .unavailable(let reason): "unavailable, \(reason)"
        case .unknown: "unknown"
        }
    }

    // MARK: Reads

    func readLinearizably(
        at node: SimulatedNode, for client: SimulatedClient? = nil,
        then: @escaping (ReadOutcome) -> Void = { _ in }
    ) {
        let floor = historyChecker.floor
        sendRequest(node, for: client, request: nextRequestNumber()) { [self] replica, complete in
            replica.linearize(deadline: now + Self.timeout, now: now, complete: complete)
        } then: { [self] (outcome: ReadOutcome) in
            if outcome == .ready { read(at: node, floor, client) }
            then(outcome)
        }
    }

    private func read(at node: SimulatedNode, _ floor: Zxid, _ client: SimulatedClient?) {
        guard let tree = node.replica?.served.view() else { return }
        if node.id == stranger { return fail("\(node.id), a stranger, answers linearizably") }
        count(.linearizableRead)
        runCheck("\(node.id) answers a read") { () throws(PropertyViolation) in
            guard tree.lastApplied >= floor else {
                throw PropertyViolation(
                    "it sees \(tree.lastApplied) after \(floor) was acknowledged")
            }
            try historyChecker.compare(tree)
        }
        historyChecker.recordObserved(tree.lastApplied)
        for path in HistoryChecker.clientPaths { client?.tags[path] = tree.stat(of: path)?.mzxid }
    }

    /// Reads the state that a node has applied. This must work at any time, even without a leader
    /// or with a failed disk.
    func readLocally() {
        after(1 + randomDelay(100)) { [self] in readLocally() }
        guard let node = members.randomElement(using: &random), node.pause == 0,
            let replica = node.replica
        else { return }
        count(.localRead)
        if !replica.status.isSynchronized || node.hasLeft { count(.localReadWithoutLeader) }
        runCheck("\(node.id) is read") { () throws(PropertyViolation) in
            let tree = replica.served.view()
            try historyChecker.checkServed(tree.lastApplied, tree.digest)
            try historyChecker.compare(tree)
        }
    }

    // MARK: Sessions

    func openSession(_ client: SimulatedClient, at node: SimulatedNode, timeout: Int32? = nil) {
        guard let session = node.replica?.newSessionID() else { return }
        (client.session, client.isOpening) = (session, true)
        let timeout = timeout ?? Int32(4_000 + randomDelay(6_000))
        sendRequest(node, for: client, request: nextRequestNumber()) { _, complete in
            node.core?.submit(
                .createSession(timeoutMs: timeout), Caller(identities: [], session: session),
                timeout: Self.timeout, complete: complete)
        } then: { [self] (outcome: WriteOutcome) in
            guard case .committed = outcome, client.session == session else { return }
            count(.sessionOpened)
            client.isOpening = false
        }
    }

    private func closeSession(_ client: SimulatedClient, at node: SimulatedNode) {
        guard let session = client.session else { return }
        sendRequest(node, for: client, request: nextRequestNumber()) { _, complete in
            node.core?.submit(
                .closeSession(session), Caller(identities: [], session: session),
                timeout: Self.timeout, complete: complete)
        } then: { [self] (outcome: WriteOutcome) in
            guard case .committed = outcome else { return }
            count(.sessionClosed)
            if client.session == session { client.session = nil }
        }
    }

    /// Asks a node whether the client's session exists. If it does, the session must live for its
    /// whole timeout, counted from this request.
    func confirmSession(_ client: SimulatedClient, at node: SimulatedNode) {
        guard let session = client.session else { return }
        let (begin, newest) = (now, leaders.keys.max() ?? 0)
        sendRequest(node, for: client, request: nextRequestNumber()) { _, complete in
            node.core?.keepAlive(
                session, timeout: Self.timeout, complete: complete)
        } then: { [self] (lives: Bool?) in
            guard let lives, node.id != stranger else { return }
            if lives, let timeout = node.replica?.served.read({ $0.timeout(of: session) }) {
                count(.sessionConfirmed)
                if let status = node.replica?.status, status.isSynchronized, status.epoch < newest {
                    fail("\(node.id) confirms a session for a leader that was replaced")
                }
                runCheck("\(node.id) confirms a session") { () throws(PropertyViolation) in
                    try historyChecker.guarantee(session, until: begin + Int64(timeout))
                }
            } else if !lives, client.session == session {
                count(.sessionExpired)
                client.session = nil
            }
        }
    }
}

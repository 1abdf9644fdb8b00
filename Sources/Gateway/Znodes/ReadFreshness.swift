package import HTTPServer
package import Jute
import Node
import Replica
import Synchronization
import Zab
import ZnodeTree

/// How fresh a read must be.
package struct ReadOptions: Equatable, Sendable {
    package enum Consistency: String, CaseIterable, Sendable {
        /// The committed state of this node, even if the node is behind.
        case local
        /// A state with every write that any node has acknowledged before the request arrived.
        case linearizable
    }

    package var consistency = Consistency.local
    /// The read waits until this node has applied this transaction (header `Aviary-Min-Zxid`).
    package var minimum: Zxid?
    /// The greatest age that the state may have (`maxStale`); see `StateAge`.
    package var maximumAge: Duration?

    /// - Throws: `bad-parameter` or `bad-zxid`.
    package init(headers: HTTPHeaders, query: Query) throws(Problem) {
        consistency = try query.choice("consistency", Consistency.self) ?? .local
        maximumAge = try query.duration("maxStale")
        let values = headers.values("Aviary-Min-Zxid")
        guard let value = values.first else { return }
        guard values.count == 1,
            let zxid = String(ascii: value).flatMap({ Zxid(parsing: $0) })
        else { throw Problem(.badZxid) }
        minimum = zxid
    }
}

/// An upper limit for the age of the served state: the state has every write that any node
/// acknowledged longer ago than that.
///
/// It is the time since the beginning of the last linearizable read that has succeeded. A packet of
/// the leader would prove less: it may have waited in a buffer, or the leader may be replaced.
final class StateAge: Sendable {
    private let confirmed = Mutex<ContinuousClock.Instant?>(nil)

    /// Nil if the state was never confirmed.
    var value: Duration? { confirmed.withLock { $0 }.map { .now - $0 } }

    /// Called when a linearizable read that began at `start` has succeeded.
    func confirm(_ start: ContinuousClock.Instant) {
        confirmed.withLock { $0 = max($0 ?? start, start) }
    }
}

extension Gateway {
    /// Waits until the served tree is new enough for the request, then runs a read.
    ///
    /// - Parameters:
    ///   - call: The request.
    ///   - earliest: A transaction that the client has already seen. The read waits until this node
    ///     has applied it.
    ///   - isShort: Whether the read is quick enough for an HTTP thread or the replica's thread.
    ///   - read: Makes the answer from the served tree, or returns nil if the answer comes later.
    ///     Called on any thread.
    /// - Returns: The answer, or nil if it comes later.
    /// - Throws: `electing` until this node is synchronized for the first time after its start,
    ///   `zxid-diverged` for a zxid that a recovery has discarded, and the errors of `ReadOptions`
    ///   and `read`.
    func whenFresh(
        _ call: Call, after earliest: Zxid? = nil,
        isShort: @escaping @Sendable () -> Bool = { false }, _ read: @escaping AnswerMaker
    ) throws(Problem) -> HTTPResponse? {
        let wanted = try ReadOptions(headers: call.headers, query: call.query)
        // If a recovery has discarded `earliest`, there is no reason to wait for it.
        let known = earliest.flatMap { self.node.served.lineage?.has($0) == false ? nil : $0 }
        try checkCurrent(wanted.minimum)
        let minimum = [wanted.minimum, known].compactMap { $0 }.max()
        let read: AnswerMaker = { () throws(Problem) in
            // Check again: a recovery may have discarded the zxid while the request waited.
            try self.checkCurrent(minimum)
            self.noteAge(call)
            return try read()
        }
        let proceed: @Sendable () -> Void = {
            if let minimum, self.servedZxid < minimum {
                self.wait(for: minimum, call, isShort, read)
            } else {
                self.completeAfterWaiting(call, isShort, read)
            }
        }
        if wanted.consistency == .linearizable {
            whenCurrent(call, proceed)
        } else if let limit = wanted.maximumAge, stateAge.value.map({ $0 > limit }) ?? true {
            call.asksEnsemble()
            // Give up early, because the client can ask another node.
            confirmState(within: min(call.timeLeft, Self.confirmationInterval)) { outcome in
                if outcome == .ready { proceed() } else { self.fail(call, Problem(.tooStale)) }
            }
        } else if let minimum, servedZxid < minimum {
            wait(for: minimum, call, isShort, read)
        } else {
            try checkServing()
            return try answer(call, aside: !isShort(), read)
        }
        return nil
    }

    /// Called just before a request reads the served state.
    func noteAge(_ call: Call) { call.age.withLock { $0 = stateAge.value } }

    /// How often `keepAgeLow` is called.
    static let confirmationInterval = Duration.seconds(1)

    /// Confirms the state, unless a read has just done this. Does nothing under a ZooKeeper leader,
    /// where each confirmation is a transaction.
    func keepAgeLow() {
        guard node.status.protocolStatus.isLedByAviary,
            stateAge.value.map({ $0 > Self.confirmationInterval / 2 }) ?? true
        else { return }
        confirmState(within: Self.confirmationInterval) { _ in }
    }

    private func confirmState(within timeout: Duration, _ complete: @escaping ReadCompletion) {
        let start = ContinuousClock.now
        node.linearize(timeout: timeout) { [stateAge] outcome in
            if outcome == .ready { stateAge.confirm(start) }
            complete(outcome)
        }
    }

    /// Refuses a minimum zxid that this node can never reach.
    ///
    /// - Throws: `zxid-diverged` for a zxid that a recovery has discarded.
    private func checkCurrent(_ minimum: Zxid?) throws(Problem) {
        if let minimum, node.served.lineage?.has(minimum) == false {
            throw Problem(.zxidDiverged)
        }
    }

    /// Refuses reads while this node has no state to serve.
    ///
    /// - Throws: `electing` until this node is synchronized for the first time after its start.
    func checkServing() throws(Problem) {
        if !node.standing.hasServed {
            throw Problem(
                .electing, "The node has not been synchronized with a leader since its start.")
        }
    }

    /// Calls `proceed` when this node has applied all writes that any node acknowledged before this
    /// call. If this is not possible, answers the request with the reason.
    func whenCurrent(_ call: Call, _ proceed: @escaping @Sendable () -> Void) {
        call.asksEnsemble()
        confirmState(within: call.timeLeft) { outcome in
            if outcome == .ready { proceed() } else { self.fail(call, self.unconfirmed(outcome)) }
        }
    }

    /// Answers a request when a condition is true, or after the request timeout. This method polls
    /// the condition. Use it if nothing reports when the condition becomes true.
    ///
    /// - Parameters:
    ///   - call: The request.
    ///   - condition: Checked every 50 ms.
    ///   - proceed: Makes the answer, or returns nil if the answer comes later. It is also called
    ///     after the timeout, so the condition can still be false.
    func when(
        _ call: Call, _ condition: @escaping @Sendable () -> Bool, proceed: @escaping AnswerMaker
    ) {
        let deadline = ContinuousClock.now + call.timeLeft
        Task {
            while !condition(), ContinuousClock.now < deadline,
                (try? await Task.sleep(for: .milliseconds(50))) != nil
            {}
            completeLater(call, proceed)
        }
    }

    private func wait(
        for minimum: Zxid, _ call: Call, _ isShort: @escaping @Sendable () -> Bool,
        _ read: @escaping AnswerMaker
    ) {
        call.asksEnsemble()
        node.wait(for: minimum, timeout: call.timeLeft) { outcome in
            self.completeAfterWaiting(call, isShort) { () throws(Problem) in
                guard outcome == .ready else { throw Problem(.nodeBehind) }
                try self.checkServing()
                return try read()
            }
        }
    }

    /// Answers a read that has waited for the replica's thread, and is now on this thread.
    func completeAfterWaiting(_ call: Call, _ isShort: () -> Bool, _ read: @escaping AnswerMaker) {
        if readsAfterWaiting.isUsedUp || !isShort() { return complete(call, aside: true, read) }
        complete(call) { () throws(Problem) in
            let response = try read()
            readsAfterWaiting.use(response?.body.count ?? 0)
            return response
        }
    }

    /// The problem to report if a linearizable read is not possible.
    func unconfirmed(_ outcome: ReadOutcome) -> Problem {
        switch outcome {
        case .ready, .unavailable:
            Problem(node.standing.role == .looking ? .electing : .noQuorum)
        case .late:
            Problem(.nodeBehind)
        }
    }
}

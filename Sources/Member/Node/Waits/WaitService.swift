import Basics
import Dispatch
package import Jute
import Synchronization
import ZnodeTree

/// All waiters on this node: waiting requests and streams. A waiter waits for changes or for a
/// time.
///
/// The replica's thread reports changes and continues immediately. This service then calls the
/// waiters on its own queue, one after the other.
package final class WaitService: Sendable {
    package typealias ID = WaitTable.ID

    /// Describes a waiter, for administrators.
    package struct Description: Sendable {
        /// `znode`, `children`, `acl`, `events`, `lock` …
        package var kind: String
        package var interests: [Interest]
        /// The client's address.
        package var address: String
        /// The name under which the client counts for the limit of each address.
        package var network: String
        package var session: SessionID?
        /// Milliseconds since 1970.
        package var since: Int64
        /// The name of the client's token or certificate.
        package var name: String?
        /// Whether an anonymous client waits in a public subtree.
        package var isAnonymous: Bool = false
        /// Whether the client learns the members from the answer, and then waits again.
        package var followsMembers: Bool = false

        /// What the wait takes of the share of anonymous clients.
        fileprivate var anonymousWeight: Int {
            isAnonymous ? 1 + interests.count / WaitService.interestsPerWait : 0
        }

        package init(
            kind: String, interests: [Interest], address: String, network: String = "",
            session: SessionID?
        ) {
            self.kind = kind
            self.interests = interests
            self.address = address
            self.network = network
            self.session = session
            since = Node.wallClock
        }
    }

    /// Why a waiter is called.
    package enum Signal: Equatable, Sendable {
        /// Something that the waiter waits for has changed since the last call. The zxid is the
        /// transaction with the first change. Later transactions may have changed more.
        case changed(Zxid)
        /// Anything may have changed: another state has replaced the served state, or the state of
        /// the cluster is different.
        case anything
        /// The waiter's time is over. Since its last call, no transaction up to `quietThrough` has
        /// changed anything that it waits for. `quietThrough` is nil if the signal for a change is
        /// still queued.
        case deadline(quietThrough: Zxid?)
    }

    private struct Waiter: Sendable {
        var description: Description
        var signal: @Sendable (Signal) -> Void
        var timer: Timers<ID>.Timer?
        /// Whether a signal is queued for this waiter.
        var isSignalled = false
    }

    private struct State: Sendable {
        var table = WaitTable()
        var waiters: [ID: Waiter] = [:]
        /// The number of waiters for each `Description.network`.
        var counts: [String: Int] = [:]
        /// The anonymous clients among them. They leave a fifth of the limit to the others behind a
        /// proxy.
        var anonymousCounts: [String: Int] = [:]
        /// Anonymous clients may use a quarter of the limit.
        var anonymousWeight: Int = 0
        var timers: Timers<ID>
        var signalled: [(ID, Signal)] = []
        /// The last applied transaction. Signals for all changes up to it are queued or delivered.
        var applied = Zxid.zero
        var isTurnDue = false
        var isTickDue = false
    }

    private static let batchSize = 256
    /// One waiter may wait for a thousand paths, which need memory and time. So the total number of
    /// paths is limited too. The limit is this number multiplied by the largest number of waiters.
    private static let interestsPerWait = 16
    /// The limit for the total number of paths is never lower than this.
    private static let fewInterests = 1_000

    private let state: Mutex<State>
    private let queue = DispatchQueue(label: "aviary.waits", qos: .userInitiated)
    private let limit: Int
    private let perAddress: Int
    private var maxInterests: Int { max(Self.fewInterests, limit * Self.interestsPerWait) }
    private let owner = BatchListener()

    /// - Parameters:
    ///   - limit: The largest number of waiters (`http.waits.max`).
    ///   - perAddress: The largest number of waiters of one address (`http.waits.perAddress`).
    package init(limit: Int, perAddress: Int = .max) {
        self.perAddress = perAddress
        self.limit = limit
        state = Mutex(State(timers: Timers(now: monotonicMillis())))
    }

    /// Sets an action that is called after each batch of signals. It wakes the HTTP threads once
    /// for all answers of the batch.
    package func onBatchEnded(_ action: @escaping @Sendable () -> Void) {
        owner.set(action)
    }

    // MARK: Waiting

    /// Adds a waiter.
    ///
    /// - Parameters:
    ///   - description: The client, and what it waits for.
    ///   - duration: After this time, `deadline` is signalled once; nil for never.
    ///   - signal: Called on this service's queue until `end`, never twice at the same time. One
    ///     call may report several changes.
    /// - Returns: The id for `end`; nil if the limit is reached.
    package func begin(
        _ description: Description, for duration: Duration? = nil,
        signal: @escaping @Sendable (Signal) -> Void
    ) -> ID? {
        state.withLock { state in
            let count = description.interests.count
            // The limit for paths does not apply to waiters with few paths. Otherwise waiters with
            // a thousand paths could prevent other clients from waiting for a single path.
            let isModest = count <= Self.interestsPerWait
            guard state.waiters.count < limit,
                state.anonymousWeight + description.anonymousWeight <= limit / 4,
                state.counts[description.network, default: 0] < perAddress,
                isModest || state.table.interestCount + count <= maxInterests
            else { return nil }
            if description.isAnonymous {
                let anonymousCount = state.anonymousCounts[description.network, default: 0]
                guard anonymousCount < perAddress - perAddress / 5 else { return nil }
                state.anonymousCounts[description.network] = anonymousCount + 1
            }
            state.counts[description.network, default: 0] += 1
            state.anonymousWeight += description.anonymousWeight
            let id = state.table.insert(description.interests)
            state.waiters[id] = Waiter(
                description: description, signal: signal,
                timer: duration.map { setTimer(id, duration: $0, state: &state) })
            return id
        }
    }

    /// Sets a new deadline for a waiter: `duration` from now. The earlier deadline is cancelled.
    package func resetDeadline(_ id: ID, by duration: Duration) {
        state.withLock { state in
            guard var waiter = state.waiters[id] else { return }
            if let timer = waiter.timer { state.timers.cancel(timer) }
            waiter.timer = setTimer(id, duration: duration, state: &state)
            state.waiters[id] = waiter
        }
    }

    /// Replaces the interests of a waiter. The caller must then check for changes itself, because
    /// something may have changed before the new interests were set.
    package func setInterests(_ id: ID, to interests: [Interest]) {
        state.withLock { state in
            state.table.setInterests(id, to: interests)
            state.waiters[id]?.description.interests = interests
        }
    }

    /// Ends a wait. The waiter is not called again. But a call that is already in progress on the
    /// queue continues. Does nothing if the wait has already ended.
    package func end(_ id: ID) {
        state.withLock { state in
            guard let waiter = state.waiters.removeValue(forKey: id) else { return }
            state.anonymousWeight -= waiter.description.anonymousWeight
            let others = state.counts[waiter.description.network, default: 1] - 1
            state.counts[waiter.description.network] = others > 0 ? others : nil
            if waiter.description.isAnonymous {
                let anonymousCount =
                    state.anonymousCounts[waiter.description.network, default: 1] - 1
                state.anonymousCounts[waiter.description.network] =
                    anonymousCount > 0 ? anonymousCount : nil
            }
            if let timer = waiter.timer { state.timers.cancel(timer) }
            state.table.remove(id)
        }
    }

    /// Runs an action on the queue of the waiters, then calls the action of `onBatchEnded`.
    package func perform(_ action: @escaping @Sendable () -> Void) {
        queue.async {
            action()
            self.owner.batchEnded()
        }
    }

    package var count: Int { state.withLock { $0.waiters.count } }

    /// The current waiters, the oldest first.
    package var descriptions: [Description] {
        state.withLock { state in state.waiters.values.map(\.description) }
            .sorted { $0.since < $1.since }
    }

    // MARK: Reporting changes

    /// `afterStep` runs under the lock, so it must not use this service.
    func applied(_ result: TxnResult, afterStep: () -> Void) {
        updateAndSignal { state in
            state.applied = result.zxid
            for id in state.table.matchingWaits(result.changes, afterStep: afterStep) {
                signal(id, signal: .changed(result.zxid), state: &state)
            }
        }
    }

    func replacedState(through zxid: Zxid) {
        updateAndSignal { state in
            state.applied = zxid
            for id in state.waiters.keys { signal(id, signal: .anything, state: &state) }
        }
    }

    /// Tells all waiters of one kind to check again; nil for every kind.
    package func recheck(_ kind: String?) {
        updateAndSignal { state in
            for (id, waiter) in state.waiters where kind == nil || waiter.description.kind == kind {
                signal(id, signal: .anything, state: &state)
            }
        }
    }

    /// Ends the time of the waiters that follow the members.
    package func membersChanged() {
        updateAndSignal { state in
            for (id, waiter) in state.waiters where waiter.description.followsMembers {
                signal(id, signal: .deadline(quietThrough: nil), state: &state)
            }
        }
    }

    private func signal(_ id: ID, signal: Signal, state: inout State) {
        // If an earlier signal for this waiter is still queued, the waiter will also see this
        // change, and needs no second signal. But `anything` is always signalled.
        if case .changed = signal, state.waiters[id]?.isSignalled != false { return }
        state.waiters[id]?.isSignalled = true
        state.signalled.append((id, signal))
    }

    /// Changes the state under the lock. If the change signals waiters, they are then called on the
    /// queue.
    private func updateAndSignal(_ change: (inout State) -> Void) {
        let mustTurn = state.withLock { state in
            change(&state)
            if state.signalled.isEmpty || state.isTurnDue { return false }
            state.isTurnDue = true
            return true
        }
        if mustTurn { queue.async { self.deliverSignals() } }
    }

    // MARK: On the queue

    private func deliverSignals() {
        let signalled = state.withLock { state in
            state.isTurnDue = false
            return exchange(&state.signalled, with: [])
        }
        for (count, (id, signal)) in signalled.enumerated() {
            // The first answers are sent while later waiters are still being called.
            if count > 0, count % WaitService.batchSize == 0 {
                owner.batchEnded()
            }
            let waiter = state.withLock { state in
                state.waiters[id]?.isSignalled = false
                return state.waiters[id]
            }
            waiter?.signal(signal)
        }
        owner.batchEnded()
    }

    private func setTimer(_ id: ID, duration: Duration, state: inout State) -> Timers<ID>.Timer {
        // While there are no timers, the time of `timers` stands still. So it is updated first.
        // Otherwise the next tick would go through all ticks since the last timer.
        if state.timers.isEmpty { _ = state.timers.advance(to: monotonicMillis()) }
        defer { scheduleTick(&state) }
        return state.timers.set(id, at: monotonicMillis() + duration.milliseconds)
    }

    private func scheduleTick(_ state: inout State) {
        guard !state.isTickDue, !state.timers.isEmpty else { return }
        state.isTickDue = true
        let delay = max(1, state.timers.nextTick - monotonicMillis())
        queue.asyncAfter(deadline: .now() + .milliseconds(Int(delay))) { self.tick() }
    }

    private func tick() {
        let due = state.withLock { state in
            state.isTickDue = false
            let due = state.timers.advance(to: monotonicMillis())
            for id in due {
                state.waiters[id]?.timer = nil
                let isQuiet = state.waiters[id]?.isSignalled == false
                state.signalled.append(
                    (id, .deadline(quietThrough: isQuiet ? state.applied : nil)))
            }
            scheduleTick(&state)
            return !due.isEmpty
        }
        if due { deliverSignals() }
    }
}

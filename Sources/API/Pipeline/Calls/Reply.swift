package import APITypes
import Access
package import HTTPServer
package import Jute
package import Node
import NodeCore
package import Replica
import Zab

/// The next step of a request.
package typealias ReplyStep = @Sendable () throws(Problem) -> Reply

/// What a resource makes of a request: an answer, or what must happen before the next step. Only
/// `Responder` performs it.
package enum Reply: Sendable {
    case now(HTTPResponse)
    /// Submit the client's write, and answer with its receipt.
    case write(Write)
    /// Submit a write, and continue on the replica's thread. `isCounted` adds it to the metrics.
    indirect case submit(
        Write, Caller, timeout: Duration, isCounted: Bool = false,
        then: @Sendable (WriteOutcome) throws(Problem) -> Reply)
    /// Continue on the replica's thread, when the tree has every write that was acknowledged so far.
    case current(ReplyStep)
    /// Like `current`, for a read of the tree. It does not wait at a node that is cut off.
    case confirmed(ReplyStep)
    /// Wait for a change.
    indirect case wait(LongPoll.Plan)
    /// Continue on a queue. The request is refused if it waits there for too long, unless it `isBegun`:
    /// it may have changed something, or has waited on purpose.
    case queue(WorkQueues.Name, isBegun: Bool = false, ReplyStep)
    case task(@Sendable () async throws(Problem) -> HTTPResponse)
    /// Start something whose completion continues the request, exactly once.
    case later(@Sendable (PendingReply) -> Void)

    /// Continues at once, or on the queue for long reads.
    package static func run(aside isLong: Bool, isBegun: Bool = false, _ make: @escaping ReplyStep)
        throws(Problem) -> Reply
    {
        isLong ? .queue(.reading, isBegun: isBegun, make) : try make()
    }

    /// Continues on the thread that delivers a result. Unless that is the replica's thread, nothing
    /// would send an answer, so `next` must return `.queue` or `.later`.
    package static func after<Value: Sendable>(
        _ start: @escaping @Sendable (@escaping @Sendable (Value) -> Void) -> Void,
        then next: @escaping @Sendable (Value) throws(Problem) -> Reply
    ) -> Reply {
        .later { pending in
            start { value in pending.resume { () throws(Problem) in try next(value) } }
        }
    }

    /// Continues when a condition holds, or when the request has no time left. For rare conditions
    /// that no event announces.
    package static func when(
        _ condition: @escaping @Sendable () -> Bool, proceed: @escaping ReplyStep
    )
        -> Reply
    {
        .later { pending in
            let deadline = ContinuousClock.now + pending.call.timeLeft
            Task {
                while !condition(), ContinuousClock.now < deadline,
                    (try? await Task.sleep(for: .milliseconds(50))) != nil
                {}
                pending.resumeLater(proceed)
            }
        }
    }
}

extension NodeInterface {
    /// Like `Reply.current`, but the next step also gets a failure.
    package func afterLinearizing(
        timeout: Duration, then next: @escaping @Sendable (ReadOutcome) throws(Problem) -> Reply
    ) -> Reply {
        .after({ self.linearize(timeout: timeout, complete: $0) }, then: next)
    }

    /// Continues when a transaction is applied, or the time is over.
    package func afterApplying(
        _ zxid: Zxid, timeout: Duration,
        then next: @escaping @Sendable (ReadOutcome) throws(Problem) -> Reply
    ) -> Reply {
        .after({ self.wait(for: zxid, timeout: timeout, complete: $0) }, then: next)
    }

    package func submitAndWait(_ write: Write, caller: Caller, for call: Call) async -> WriteOutcome
    {
        await awaitCompletion(orIfDropped: .unavailable(.stopping)) {
            submit(write, caller, timeout: call.timeLeft, complete: $0)
        }
    }

    /// Waits until this node has applied all writes that any node acknowledged before this call.
    ///
    /// - Throws: `electing`, `no-quorum` or `node-behind`.
    package func awaitLinearization(_ call: Call) async throws(Problem) {
        let outcome = await awaitCompletion(orIfDropped: .unavailable) {
            linearize(timeout: call.timeLeft, complete: $0)
        }
        guard outcome == .ready else { throw readFailureProblem(outcome) }
    }

    /// The problem to report if a linearizable read is not possible.
    package func readFailureProblem(_ outcome: ReadOutcome) -> Problem {
        switch outcome {
        case .ready, .unavailable:
            Problem(roleSummary.role == .looking ? .electing : .noQuorum)
        case .late:
            Problem(.nodeBehind)
        }
    }

    /// Refuses reads while this node has no state to serve.
    ///
    /// - Throws: `electing` until this node is synchronized for the first time after its start.
    package func checkServing() throws(Problem) {
        if !roleSummary.hasServed {
            throw Problem(
                .electing, "The node has not been synchronized with a leader since its start.")
        }
    }

    /// Adds a request or a stream to the waiting ones, see `WaitService.begin`.
    ///
    /// - Throws: `busy` if too many requests are waiting.
    package func beginWait(
        _ call: Call, kind: String, interests: [Interest], for duration: Duration?,
        followsMembers: Bool = false,
        signal: @escaping @Sendable (PollTrigger) -> Void
    ) throws(Problem) -> WaitService.ID {
        var description = WaitService.Description(
            kind: kind, interests: interests, address: call.request.head.peerAddress,
            network: call.request.head.peerNetwork, session: call.session)
        description.name = call.credentials.principal?.knownName
        description.isAnonymous = call.credentials.isAnonymous && description.name == nil
        description.followsMembers = followsMembers
        guard let id = waits.begin(description, for: duration, signal: signal) else {
            throw Problem(.busy, "This node, or your address, has too many waiting requests.")
        }
        return id
    }
}

/// Returns the answer to a request, or its next step.
package typealias OperationHandler = @Sendable (Call) throws(Problem) -> Reply

package import APITypes
package import Access
import Basics
import Dispatch
package import HTTPServer
import Jute
import Logging
import Node
import NodeCore
import Replica
import Routes
import Synchronization

/// A request whose answer comes later.
package struct PendingReply: Sendable {
    let call: Call
    fileprivate let responder: Responder

    /// Runs the next step. An answer is sent at the end of this thread's batch, so only the replica's
    /// thread, the waits thread and the queues may answer here.
    func resume(_ make: () throws(Problem) -> Reply) {
        if let response = responder.answer(call, make) { call.client.reply(response) }
    }

    /// Like `resume`, for any other thread.
    package func resumeAndFlush(_ make: () throws(Problem) -> Reply) {
        resume(make)
        call.context.flush()
    }

    /// Runs the next step on the waits thread.
    package func resumeLater(_ make: @escaping ReplyStep) {
        call.context.node.waits.perform { resume(make) }
    }

    func fail(_ problem: Problem) { resume { () throws(Problem) in throw problem } }

    /// Runs work on a queue, and sends its answer.
    func continueOn(_ queue: WorkQueues.Name, _ work: @escaping @Sendable () -> Void) {
        responder.queues[queue].async {
            work()
            call.context.flush()
        }
    }
}

/// Performs replies. Every answer passes through it, to be counted, compressed and audited.
package final class Responder: Sendable {
    let queues = WorkQueues()
    package let metrics = RequestMetrics()
    package let requestLog: RequestLog
    package let auditor: Auditor
    private let context: GatewayContext
    private let gate: OriginCheck
    private let freshness: Freshness
    package let outcomes: OutcomesResource
    private let compressedWaits = InlineWorkBudget()

    init(
        context: GatewayContext, gate: OriginCheck, auditor: Auditor, freshness: Freshness,
        outcomes: OutcomesResource, logger: Logger
    ) {
        self.context = context
        self.gate = gate
        self.auditor = auditor
        self.freshness = freshness
        self.outcomes = outcomes
        requestLog = RequestLog(logger)
    }

    /// Runs a step of a request, and performs its reply.
    ///
    /// - Returns: The finished answer; nil if it comes later.
    func answer(_ call: Call, _ make: () throws(Problem) -> Reply) -> HTTPResponse? {
        do throws(Problem) {
            guard var response = try perform(make(), call) else { return nil }
            if call.method == .get || call.method == .head || call.match.traits.contains(.onlyReads)
            {
                try call.requireCurrentRights()
            }
            if call.key != nil { outcomes.offerSlot(in: &response, to: call) }
            finish(&response, call)
            return response
        } catch {
            if let check = outcomes.deferRefusalUntilKeyChecked(error, call) {
                return answer(call) { check }
            }
            call.request.receiver?.abandon()
            var problem = error
            if error.code == .abandoned, error.outcome == .notApplied {
                problem = context.authenticator.revocationProblem(of: call.credentials) ?? error
            }
            // A client that asks about a key wants to know the outcome of the key's write.
            if case .key = call.match.target, problem.outcome == .notApplied {
                problem.outcome = .unknown
            }
            var response = response(
                to: problem, call.request.head, call.requestID, isHeld: call.wait != nil)
            finish(&response, call, problem: problem)
            return response
        }
    }

    private func perform(_ reply: consuming Reply, _ call: Call) throws(Problem) -> HTTPResponse? {
        var pending: PendingReply { PendingReply(call: call, responder: self) }
        switch consume reply {
        case .now(let response):
            return response
        case .write(let write):
            let submitted = call.markQuorumWaitStart()
            context.node.submit(write, call.caller(of: write), timeout: call.timeLeft) {
                [pending] outcome in
                self.metrics.countWrite(
                    received: call.request.head.receivedAt, submitted: submitted)
                pending.resume { () throws(Problem) in
                    .now(
                        WriteReceipt(write, try call.requireCommitted(write, outcome)).response(
                            to: call))
                }
            }
        case .submit(let write, let caller, let timeout, let isCounted, let next):
            let submitted = isCounted ? call.markQuorumWaitStart() : nil
            context.node.submit(write, caller, timeout: timeout) { [pending] outcome in
                if let submitted {
                    self.metrics.countWrite(
                        received: call.request.head.receivedAt, submitted: submitted)
                }
                pending.resume { () throws(Problem) in try next(outcome) }
            }
        case .current(let next):
            call.markQuorumWaitStart()
            freshness.confirmState(within: call.timeLeft) { [pending] outcome in
                outcome == .ready
                    ? pending.resume(next)
                    : pending.fail(call.context.node.readFailureProblem(outcome))
            }
        case .confirmed(let next):
            try context.node.requireLeader()
            call.markQuorumWaitStart()
            freshness.confirmRead(within: call.timeLeft) { [pending] outcome in
                outcome == .ready
                    ? pending.resume(next)
                    : pending.fail(call.context.node.readFailureProblem(outcome))
            }
        case .wait(let plan):
            if let found = try LongPoll.begin(plan, pending) { return try perform(found, call) }
        case .queue(let queue, let isBegun, let next):
            let latest = isBegun ? nil : Uptime.now + call.timeLeft
            pending.continueOn(queue) { [pending] in
                latest.map { .now < $0 } ?? true
                    ? pending.resume(next) : pending.fail(.queuedTooLong)
            }
        case .task(let work):
            Task { [pending] in
                do throws(Problem) {
                    let response = try await work()
                    pending.resumeLater { .now(response) }
                } catch {
                    pending.resumeLater { () throws(Problem) in throw error }
                }
            }
        case .later(let start):
            start(pending)
        }
        return nil
    }

    /// Counts an answer in the metrics and in the audit log, compresses it, and adds the header
    /// fields that depend only on the request.
    private func finish(_ response: inout HTTPResponse, _ call: Call, problem: Problem? = nil) {
        // If a request can wait for a change, do not measure its duration. This duration does not
        // depend on the speed of the server.
        let duration = call.wait == nil ? Uptime.now - call.request.head.receivedAt : nil
        metrics.count(call.match.place, call.method, status: response.status, duration: duration)
        if ClientCounts.includes(call) {
            context.clientCounts.count(call.credentials.countingSlot, status: response.status)
        }
        if problem?.code === ProblemCode.tooManyKeys {
            context.clientWatch.noteRefusedKey(
                of: call.credentials.principal?.name ?? call.request.head.peerAddress)
        }
        requestLog.add(call, status: response.status, problem?.code, duration: duration)
        if let wait = call.wait {
            response.headers.add("Preference-Applied", WaitPreference.preferenceAppliedValue(wait))
            if response.stream == nil, ErrorHints.waitsWithoutCondition(call) {
                response.headers.add("Aviary-Warning", ErrorHints.waitWithoutTag)
            }
        }
        context.ensembleHeaders.add(
            to: &response, call.request.head, call.credentials, problem: problem)
        if case .dropped = call.message {
            response.headers.add("Aviary-Warning", WriteMessage.warning)
        }
        if let age = call.notes.age.withLock({ $0 }) {
            response.headers.add("Aviary-Age-Ms", atMost: 20) { $0.put(decimal: age.milliseconds) }
        }
        if call.wait == nil {
            response.compress(for: call.headers)
        } else if response.body.count > InlineWork.bytes, !compressedWaits.isUsedUp {
            // One thread makes the answers of most waits, perhaps thousands at once.
            compressedWaits.charge(response.body.count)
            response.compress(for: call.headers)
        }
        auditor.signAndAudit(
            for: &response, problem: problem, head: call.request.head,
            credentials: call.credentials, of: call)
        if call.match.traits.contains(.anyOrigin) {
            response.headers.add("Access-Control-Allow-Origin", "*")
        } else {
            gate.addCORSHeaders(
                call.headers, asAnonymous: call.credentials.isForeignPage,
                mayBePublic: call.credentials.isAnonymous || context.access.hasPublicSubtrees,
                to: &response)
        }
    }

    /// The answer to a request that is refused because of its head.
    package func refuse(
        _ head: HTTPRequestHead, credentials: Credentials, requestID: RequestID,
        problem: Problem
    ) -> HTTPResponse {
        var response = response(to: problem, head, requestID)
        metrics.countRefused(head, status: response.status)
        let slot = problem.expiredName.map(context.clientCounts.slot) ?? credentials.countingSlot
        context.clientCounts.count(slot, status: response.status)
        requestLog.add(head, requestID, refusedWith: problem)
        context.ensembleHeaders.add(to: &response, head, credentials, problem: problem)
        auditor.signAndAudit(for: &response, problem: problem, head: head, credentials: credentials)
        gate.addCORSHeaders(head.headers, asAnonymous: credentials.isForeignPage, to: &response)
        return response
    }

    /// The answer to a request that the server has refused itself.
    package func refuse(_ problem: Problem, head: HTTPRequestHead?, requestID: RequestID)
        -> HTTPResponse
    {
        var response = response(to: problem, head, requestID)
        guard let head else { return response }
        auditor.signAndAudit(
            for: &response, problem: problem, head: head, credentials: Credentials())
        gate.addCORSHeaders(head.headers, to: &response)
        return response
    }

    private func response(
        to problem: Problem, _ head: HTTPRequestHead?, _ requestID: RequestID, isHeld: Bool = false
    ) -> HTTPResponse {
        let common = context.headers(
            requestID, zxid: problem.zxid ?? context.node.servedZxid, isHeld: isHeld)
        if problem.isOfUncheckedToken, !context.node.status.isSynchronized, let head,
            let status = UncheckedStatus.response(to: head, adding: common)
        {
            return status
        }
        return head?.endedEventStream(insteadOf: problem.status, adding: common)
            ?? problem.response(adding: common)
    }
}

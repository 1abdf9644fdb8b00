import APITypes
import Access
import Dispatch
import HTTPServer
import History
import Jute
import Node
import NodeCore
import Pipeline
import Replica
import Routes
import Synchronization
import ZnodeTree

/// Reads earlier states, which are computed from the present tree and the history.
struct PastReads: Sendable {
    let node: any NodeInterface
    let members: ClusterMonitor
    let freshness: Freshness
    let memory: ProcessMemory
    let budget: TreeBudget
    let maxBytes: Int
    let requestTimeout: Duration

    /// An earlier moment, and the present state.
    struct PastMoment: Sendable {
        /// The last transaction of the earlier state.
        var zxid: Zxid
        /// The last transaction of `present`. It is also the last one in the history.
        var now: Zxid
        var present: DataTree
    }

    /// Answers from an earlier state. If this node's history does not reach back that far,
    /// redirects the client to another member.
    ///
    /// - Parameters:
    ///   - point: The moment. If it is a zxid that this node has not applied yet, the request waits
    ///     for it. If it is a time, and this node has no later transaction, the request first waits
    ///     until this node is up to date.
    ///   - subject: The znodes whose state the client wants. If a wrong clock leaves several states
    ///     of them, the request is refused. Without a subject, the earliest one counts.
    ///   - call: The request.
    ///   - attempts: How many times to try again when another member has sent missing history.
    ///   - isCurrent: Whether the request has already waited until this node was up to date.
    ///   - past: Reads the earlier state, on the history's thread.
    ///   - answer: Makes the reply from the result of `past`.
    /// - Returns: The first step.
    func answerFromHistory<Answer: Sendable>(
        to point: HistoryPoint, of subject: HistoryFilter?, _ call: Call, attempts: Int = 3,
        isCurrent: Bool = false,
        past: @escaping @Sendable (HistoryReader, PastMoment) throws(HistoryGone) -> Answer,
        answer: @escaping @Sendable (Answer) throws(Problem) -> Reply
    ) -> Reply {
        let minimum = if case .zxid(let zxid) = point { zxid } else { Zxid.zero }
        return node.afterApplying(minimum, timeout: call.timeLeft) { outcome throws(Problem) in
            guard outcome == .ready else { throw Problem(.nodeBehind) }
            guard node.roleSummary.hasServed else { throw Problem(.electing) }
            // Check the zxid after the wait, because a recovery may have discarded its transaction
            // during the wait.
            guard node.served.lineage?.mayContain(minimum) != false else {
                throw Problem(.zxidDiverged)
            }
            let deadline = ContinuousClock.now + call.timeLeft
            let isAdministrative =
                call.match.traits.contains(.administrative) && call.credentials.role == .admin
            let growth = MemoryGrowth(maxBytes: maxBytes) {
                memory.residentBytes
            }
            return .later { pending in
                node.history.readInBackground(
                    isUrgent: isAdministrative,
                    hasLeft: { call.client.hasLeft || !isAdministrative && growth.isExceeded() }
                ) { reader throws(HistoryGone) -> Result<Answer, Problem>? in
                    // Many reads of earlier states may be queued. Skip those that have waited too long.
                    guard ContinuousClock.now < deadline else { return nil }
                    guard let (present, now) = self.presentState(), now >= minimum else {
                        return nil
                    }
                    growth.begin()
                    defer { growth.end() }
                    var moment = PastMoment(zxid: minimum, now: now, present: present)
                    if case .milliseconds(let time) = point {
                        let states = try reader.states(at: time, now: node.wallClock)
                        moment.zxid = min(states.lowerBound, now)
                        // If the states reach `now`, this node has no transaction after `time`. The
                        // state at `time` may then contain transactions that this node has not applied
                        // yet. In this case return nil, so that the request first waits until this node
                        // is up to date.
                        if states.upperBound >= now, !isCurrent { return nil }
                        if let subject, try reader.hasChanged(subject, between: states) {
                            return .failure(.ambiguousTime(states, of: subject.path))
                        }
                    }
                    var reader = reader
                    reader.forgotten = node.served.forgotten
                    return .success(try past(reader, moment))
                } complete: { result in
                    // Make the answer on the history's thread too. Results are large, and would fill
                    // the memory if many of them waited for another thread.
                    pending.resumeAndFlush { () throws(Problem) in
                        switch result {
                        case .success(let found?):
                            return try answer(found.get())
                        // Before the deadline, nil means that this node may be behind.
                        case .success(nil) where ContinuousClock.now < deadline:
                            return .current { () throws(Problem) in
                                self.answerFromHistory(
                                    to: point, of: subject, call, attempts: attempts,
                                    isCurrent: true,
                                    past: past,
                                    answer: answer)
                            }
                        case .success(nil):
                            throw Problem(
                                .busy,
                                "The request has waited too long for other reads of earlier states."
                            )
                        case .failure where growth.wasExceeded:
                            throw Problem(
                                .busy, "Too much was written during this read of an earlier state.")
                        case .failure(let gone) where gone == .interrupted:
                            throw Problem(.abandoned)
                        case .failure(let gone) where gone == .forgotten:
                            throw Problem(.forgotten)
                        case .failure where attempts == 0:
                            throw self.historyGone()
                        case .failure(let gone):
                            return self.whenHistoryFetched(to: point, gone, call) {
                                self.answerFromHistory(
                                    to: point, of: subject, call, attempts: attempts - 1,
                                    isCurrent: isCurrent,
                                    past: past, answer: answer)
                            }
                        }
                    }
                }
            }
        }
    }

    /// A copy of the served tree, and the last transaction of the history at the same moment. Nil
    /// if the replica's thread does not answer. Blocks until then, so use it only on the history's
    /// threads.
    ///
    /// A read must get this copy only when it begins. While a copy exists, the pages that change
    /// need twice their memory. So many queued reads with different copies could fill the memory.
    private func presentState() -> (DataTree, Zxid)? {
        let state = Mutex<(DataTree, Zxid)?>(nil)
        let done = DispatchSemaphore(value: 0)
        node.wait(for: .zero, timeout: requestTimeout) { outcome in
            // This closure runs on the replica's thread, which alone applies transactions.
            let present = (node.served.view(), node.history.last)
            if outcome == .ready { state.withLock { $0 = present } }
            done.signal()
        }
        _ = done.wait(timeout: .now() + .seconds(1))
        return state.withLock { $0 }
    }

    /// Calls `again` when another member has sent the missing history to this node. If no member
    /// sends it, redirects the client to a member that has the history.
    func whenHistoryFetched(
        to point: HistoryPoint, _ gone: HistoryGone, _ call: Call,
        again: @escaping @Sendable () -> Reply
    ) -> Reply {
        // If `point` is a time, its zxid is not known here. So look for any member whose history
        // goes back further than this node's history.
        var wanted = gone.floor.previous
        if case .zxid(let zxid) = point { wanted = min(wanted, zxid) }
        return waitForHistory(after: wanted, call) { [wanted] isHere throws(Problem) in
            guard isHere else {
                return .now(
                    try self.redirectToMemberWithHistory(
                        after: wanted, call, else: self.historyGone()))
            }
            return again()
        }
    }

    /// Calls `proceed` when this node has the history after a zxid, or knows whether another member
    /// has this history. A node that has just started does not know yet what the others have.
    func waitForHistory(
        after zxid: Zxid, _ call: Call,
        _ proceed: @escaping @Sendable (_ isHere: Bool) throws(Problem) -> Reply
    ) -> Reply {
        .when {
            zxid >= node.history.floor || members.memberWithHistoryBack(to: zxid) != nil
                || !members.otherMemberMayHave(historyAfter: zxid)
        } proceed: { () throws(Problem) in
            try proceed(zxid >= node.history.floor)
        }
    }

    /// Redirects the client (307) to a member that has the history after a zxid.
    ///
    /// - Parameters:
    ///   - zxid: The client needs the history after this transaction.
    ///   - call: The request.
    ///   - parameter: Is added to the query of the new URL.
    ///   - gone: The error if no member has this history.
    /// - Returns: The answer.
    /// - Throws: `gone` if no member has this history. `node-behind` if a member may have it, but
    ///   cannot be asked now. `uri-too-long` if the URL is too long for a redirect.
    func redirectToMemberWithHistory(
        after zxid: Zxid, _ call: Call, adding parameter: String = "",
        else gone: @autoclosure () -> Problem
    ) throws(Problem) -> HTTPResponse {
        // A redirect would name a member.
        if call.credentials.isAnonymous { throw gone() }
        guard let url = members.memberWithHistoryBack(to: zxid) else {
            guard members.otherMemberMayHave(historyAfter: zxid) else { throw gone() }
            throw Problem(
                .nodeBehind, "A member that has this part of the history does not answer now.")
        }
        var headers = call.responseHeaders(zxid: node.servedZxid)
        var target = String(decoding: call.request.head.rawPath, as: UTF8.self)
        if let query = call.request.head.rawQuery {
            target += "?" + String(decoding: query, as: UTF8.self) + parameter
        }
        // A very long header field may not fit into the memory of libmicrohttpd.
        guard target.utf8.count <= 8_000 else {
            throw Problem(
                .uriTooLong,
                "Only \(url) has this part of the history, and a redirect there would be too long."
            )
        }
        headers.add("Location", "\(url)\(target)")
        return HTTPResponse(status: 307, headers: headers)
    }

    /// The problem `history-gone` (410), with the zxid at which this node's history begins.
    private func historyGone() -> Problem {
        Problem(.historyGone, members: ["oldest": node.history.floor])
    }
}

extension Problem {
    fileprivate static func ambiguousTime(_ states: ClosedRange<Zxid>, of path: ZnodePath)
        -> Problem
    {
        Problem(
            .ambiguousTime,
            """
            A leader's clock was wrong, so this time can mean any state from \(states.lowerBound) to \
            \(states.upperBound). Choose a zxid from the history, and name it instead of the time.
            """, path: path, members: ["earliest": states.lowerBound, "latest": states.upperBound])
    }
}

import APITypes
import Basics
import HTTPServer
import Logging
import Node
import NodeCore
import Synchronization

/// Prints a message for each request that is slow, or that fails because of this node. With the
/// level `debug`, it prints a message for every request. Each message has the request's id, which
/// the client gets in `Request-Id`.
package final class RequestLog: Sendable {
    private let logger: Logger
    private let slowMilliseconds = Atomic<Int64>(1_000)
    /// If a node is slow, all its requests are. So the number of warnings is limited.
    private let warnings = Mutex(Throttle())
    private let originWarnings: Mutex<Throttle> = Mutex(Throttle())

    init(_ logger: Logger) {
        self.logger = logger
    }

    /// Sets the time from which a request is slow (`log.slowRequest`).
    package func setSlow(_ duration: Duration) {
        slowMilliseconds.store(duration.milliseconds, ordering: .relaxed)
    }

    /// Called for each answer. `duration` is nil for a request that may wait for a change.
    func add(_ call: Call, status: Int, _ problem: ProblemCode?, duration: Duration?) {
        let isSlow = (duration?.milliseconds ?? 0) >= slowMilliseconds.load(ordering: .relaxed)
        let isWarning =
            (isSlow || status == 500) && warnings.withLock { $0.isDue(after: .milliseconds(100)) }
        guard isWarning || logger.logLevel <= .debug else { return }
        var details = Self.details(
            call.request.head, id: call.requestID, status: status, problem: problem)
        details["ms"] = duration.map { .stringConvertible($0.milliseconds) }
        guard isWarning else { return logger.debug("request", metadata: details) }
        guard isSlow else { return logger.error("a request has failed", metadata: details) }
        let (stage, time) = Self.slowestStage(of: call)
        details["stage"] = "\(stage)"
        details["stageMs"] = .stringConvertible(time.milliseconds)
        logger.warning("slow request", metadata: details)
    }

    /// Called for each request that is refused because of its head.
    func add(_ head: HTTPRequestHead, _ id: RequestID, refusedWith problem: Problem) {
        let isWarning =
            problem.detail == OriginCheck.foreignOrigin && head.headers.contains("Origin")
            && originWarnings.withLock { $0.isDue(after: .seconds(60)) }
        guard isWarning || logger.logLevel <= .debug else { return }
        var details = Self.details(head, id: id, status: problem.status, problem: problem.code)
        guard isWarning else { return logger.debug("request", metadata: details) }
        details["origin"] = head.headers["Origin"].map(Self.printable)
        details["host"] = head.headers["Host"].map(Self.printable)
        logger.warning(
            "refused a web page of another origin; a proxy must pass on Host with its port",
            metadata: details)
    }

    /// `receive` is the upload of the body, and `quorum` the wait for the leader and the disks of a
    /// quorum. `work` is the rest, including the time in this node's queues.
    private static func slowestStage(of call: Call) -> (name: String, time: Duration) {
        let end = Uptime.now
        let asked = call.notes.askedAt.withLock { $0 } ?? end
        let stages = [
            ("receive", call.receivedAt - call.request.head.receivedAt),
            ("work", asked - call.receivedAt), ("quorum", end - asked),
        ]
        return stages.reduce(stages[0]) { $1.1 > $0.1 ? $1 : $0 }
    }

    private static func printable(_ bytes: ArraySlice<UInt8>) -> Logger.MetadataValue {
        .string(String(decoding: bytes.prefix(256).filter { 0x21...0x7E ~= $0 }, as: UTF8.self))
    }

    /// The query is left out, because a client might have put a secret into it.
    private static func details(
        _ head: HTTPRequestHead, id: RequestID, status: Int, problem: ProblemCode?
    ) -> Logger.Metadata {
        var details: Logger.Metadata = [
            "request": printable(id.text[...]), "method": "\(head.method.rawValue)",
            "path": printable(head.rawPath), "from": "\(head.peerAddress)",
            "status": .stringConvertible(status),
        ]
        details["problem"] = problem.map { "\($0.name)" }
        return details
    }
}

import ArgumentParser
import AviaryKit
import JSON
import Jute

/// Gives one state of a document after the other, and never an older one.
struct DocumentFollower: Sendable {
    /// Reads a node's own state.
    let localRead: Request
    private let path: ZnodePath
    private var poller: DocumentPoller
    /// The tag of the last state that was given.
    private(set) var tag: String?
    private(set) var zxid: String?
    /// The last trouble that was reported.
    private var trouble: String?

    init(_ client: EnsembleClient, _ path: ZnodePath, values: Document.Values) {
        func read(_ consistency: String) -> Request {
            Request(
                .GET, "/v1/documents", path,
                ["consistency": consistency, "values": values.rawValue])
        }
        self.path = path
        localRead = read("local")
        poller = DocumentPoller(client, confirmed: read("linearizable"), local: localRead)
    }

    /// The state that a quorum confirms.
    mutating func current(within limit: Duration? = nil, outlastsOutages: Bool = false)
        async throws(AviaryError) -> Document
    {
        poller.reset()
        guard let answer = try await poller.poll(within: limit, outlastsOutages: outlastsOutages)
        else {
            throw AviaryError(.other, "the answer has no document")
        }
        return try recordAnswer(answer)
    }

    /// Waits for a node and for the znode. Wrong credentials are an error.
    mutating func first() async throws(AviaryError) -> Document {
        while true {
            do {
                return try await current(outlastsOutages: true)
            } catch  where error.knownCode == .noNode {
                reportProblem("\(path) does not exist; waiting for it")
                _ = await pause(.milliseconds(500))
            }
        }
    }

    /// Waits for another state. Outages, refusals and a missing znode are only reported.
    ///
    /// - Parameter calm: Further changes are awaited for this long, up to ten times.
    /// - Returns: Nil if the task is cancelled.
    mutating func next(calm: Duration = .zero) async -> Document? {
        var found: Document?
        while found == nil {
            if Task.isCancelled { return nil }
            found = await poll(.seconds(10))
        }
        for _ in 0..<10 where calm > .zero {
            guard await pause(calm), let newer = await poll(.zero) else { break }
            found = newer
        }
        return found
    }

    private mutating func poll(_ wait: Duration) async -> Document? {
        do {
            let answer = try await poller.poll(wait: wait)
            if trouble.take() != nil { printNotice("following \(path) again") }
            guard let answer, answer.tag != tag else { return nil }
            return try recordAnswer(answer)
        } catch {
            if Task.isCancelled { return nil }
            reportProblem(
                (error.kind == .unavailable ? "no node is available" : "\(error)")
                    + "; keeping the last state")
            _ = await pause(.milliseconds(500))
            return nil
        }
    }

    private mutating func recordAnswer(_ answer: Answer) throws(AviaryError) -> Document {
        let document = try Document(answer)
        (tag, zxid, trouble) = (answer.tag, answer.zxid, nil)
        return document
    }

    /// Prints a trouble, unless it is the same as the last one.
    mutating func reportProblem(_ text: String) {
        if exchange(&trouble, with: text) != text { printNotice(text) }
    }
}

struct FollowOptions: ParsableArguments {
    @Flag(help: "Use the present state, and do not follow changes.") var once: Bool = false
    @Option(
        help: .init(
            "Wait until nothing has changed for this long (default: 250ms).", valueName: "duration")
    )
    var settle: DurationArgument?
    @Flag(help: "Without a quorum, start with a node's local state.") var stale: Bool = false
    @Option(
        help: .init(
            "Like --stale, and keep the last good state in this file for a start without any node.",
            valueName: "file"), completion: .file())
    var cache: String?

    var calm: Duration { settle?.value ?? .milliseconds(250) }
}

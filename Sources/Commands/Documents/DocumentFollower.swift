import ArgumentParser
import AviaryKit
import JSON
import Jute

/// Gives one state of a document after the other, and never an older one.
struct DocumentFollower: Sendable {
    private let client: EnsembleClient
    private let path: ZnodePath
    private let values: Document.Values
    private var tag: String?
    private(set) var zxid: String?
    /// The last trouble that was reported.
    private var trouble: String?

    init(_ client: EnsembleClient, _ path: ZnodePath, values: Document.Values = .text) {
        (self.client, self.path, self.values) = (client, path, values)
    }

    func request(needsQuorum: Bool = false) -> Request {
        Request(
            .GET, "/v1/documents", path,
            [
                "consistency": needsQuorum ? "linearizable" : nil,
                "values": values == .text ? nil : values.rawValue,
            ])
    }

    /// The state that a quorum confirms.
    mutating func current(within limit: Duration? = nil) async throws(AviaryError) -> Document {
        try take(await client.send(request(needsQuorum: true), within: limit))
    }

    /// With `isPatient`, waits for a node and for the znode. Wrong credentials are an error.
    mutating func first(isPatient: Bool) async throws(AviaryError) -> Document {
        let request = request(needsQuorum: true)
        while true {
            do {
                return try take(await isPatient ? client.persist(request) : client.send(request))
            } catch  where isPatient && error.code == "no-node" {
                report("\(path) does not exist; waiting for it")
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
        // After a stale start there is no tag, and a node's own state could be even older.
        let request =
            tag == nil
            ? request(needsQuorum: true)
            : request().with(header: "If-None-Match", tag)
                .with(header: "Aviary-Min-Zxid", zxid).waiting(wait)
        do {
            let answer = try await client.send(request)
            if trouble.take() != nil { note("following \(path) again") }
            return answer.status == 304 ? nil : try take(answer)
        } catch {
            if Task.isCancelled { return nil }
            // The ensemble was restored or made anew. Only a quorum can say what is current now.
            if error.code == "zxid-diverged" || error.kind == .unavailable,
                let current = await recover()
            {
                return current
            }
            report(
                (error.kind == .unavailable ? "no node is available" : "\(error)")
                    + "; keeping the last state")
            _ = await pause(.milliseconds(500))
            return nil
        }
    }

    private mutating func recover() async -> Document? {
        let known = tag
        // The caller reports the outage.
        let current = try? await current()
        return tag == known ? nil : current
    }

    private mutating func take(_ answer: Answer) throws(AviaryError) -> Document {
        guard answer.tag != nil else {
            throw AviaryError(.other, "a proxy has removed the ETag of the document")
        }
        let document = try Document(answer)
        (tag, zxid, trouble) = (answer.tag, answer.zxid, nil)
        return document
    }

    /// Prints a trouble, unless it is the same as the last one.
    mutating func report(_ text: String) {
        if exchange(&trouble, with: text) != text { note(text) }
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

import ArgumentParser
import AviaryKit
import JSON
import Jute

/// Gives one state of a document after the other, and never an older one.
struct DocumentFollower: Sendable {
    private let client: EnsembleClient
    private let path: ZnodePath
    private var tag: String?
    private var zxid: String?
    /// The last trouble that was reported.
    private var trouble: String?

    init(_ client: EnsembleClient, _ path: ZnodePath) { (self.client, self.path) = (client, path) }

    /// With `isPatient`, waits for a node and for the znode. Wrong credentials are an error.
    mutating func first(isPatient: Bool) async throws(AviaryError) -> Document {
        let request = Request(.GET, "/v1/documents", path, ["consistency": "linearizable"])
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
    /// - Parameters:
    ///   - calm: Further changes are awaited for this long, up to ten times.
    ///   - limit: How long to wait; nil for no limit.
    /// - Returns: Nil if the time is over, or if the task is cancelled.
    mutating func next(calm: Duration = .zero, within limit: Duration? = nil) async -> Document? {
        let end = limit.map { ContinuousClock.now + $0 }
        var found: Document?
        while found == nil {
            let wait = min(.seconds(10), end.map { $0 - .now } ?? .seconds(10))
            guard wait > .zero, !Task.isCancelled else { return nil }
            found = await poll(wait)
        }
        for _ in 0..<10 where calm > .zero {
            guard await pause(calm), let newer = await poll(.zero) else { break }
            found = newer
        }
        return found
    }

    private mutating func poll(_ wait: Duration) async -> Document? {
        let request = Request(.GET, "/v1/documents", path).with(header: "If-None-Match", tag)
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
        let current = try? await first(isPatient: false)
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

    private mutating func report(_ text: String) {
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

    var calm: Duration { settle?.value ?? .milliseconds(250) }
}

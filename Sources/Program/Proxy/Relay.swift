import APITypes
import AviaryKit
import Foundation
import HTTPServer
import Routes
import Synchronization

/// Passes the requests of local programs on to the ensemble, as its rules decide.
final class Relay: Sendable {
    let watch: NodeWatch
    /// Nil if the proxy has no login.
    let login: EnsembleClient?
    let anonymous: EnsembleClient
    private let tokenPath: String?
    /// The tag of the last list of members that a node has sent.
    private let membersTag: Mutex<Substring?> = Mutex(nil)

    init(login: ClientSettings?, anonymous: ClientSettings) {
        // A port may demand the login's certificate, even for a probe.
        let watch = NodeWatch(anonymous.nodes, transport: (login ?? anonymous).transport)
        func watched(_ settings: ClientSettings) -> EnsembleClient {
            var settings = settings
            settings.transport = WatchedTransport(transport: settings.transport, watch: watch)
            return EnsembleClient(settings)
        }
        self.watch = watch
        self.login = login.map(watched)
        self.anonymous = watched(anonymous)
        tokenPath = self.login?.tokenPath
    }

    /// Answers through `exchange`. Cancelling the task closes the connection to the node.
    func pass(
        _ incoming: HTTPRequest, _ forwarding: Forwarding, withheld: LendingRule.Reason?,
        to exchange: HTTPExchange
    ) async {
        let translation = Translation(
            manner: forwarding.manner, withheld: withheld, tokenPath: tokenPath,
            isHead: incoming.method == .head)
        var request = forwarding.request.with(body: incoming.body)
        if let spool = incoming.receiver as? SpooledBody {
            switch await spool.finish() {
            case .success(let size):
                // The closure keeps the file open for as long as the transport may read it.
                request.file = (spool.descriptor, size, { _ in withExtendedLifetime(spool) {} })
            case .failure(let error):
                exchange.respond(Problem(spooling: error).response())
                return
            }
        }
        let client = withheld == nil ? login ?? anonymous : anonymous
        let answer: Answer
        do {
            answer = try await callForWholeWait(request, forwarding, with: client)
        } catch
            where error.response?.status == 401 && withheld == nil && forwarding.worksWithoutLogin
        {
            return await pass(incoming, forwarding, withheld: .noLogin, to: exchange)
        } catch  where Task.isCancelled && error.outcome == .notApplied && exchange.hasPeerFinished
        {
            exchange.respond(Problem(.abandoned).response())
            return
        } catch {
            exchange.respond(translation.response(to: error, for: incoming.head))
            return
        }
        let stream = answer.stream.map { _ in HTTPBodyStream(lengthBytes: answer.contentLength) }
        // A server that stops would end the body as if it were complete.
        stream?.onStopping { [weak stream] in stream?.abort() }
        exchange.respond(translation.response(to: answer, stream: stream))
        guard let stream, let pieces = answer.stream, let node = answer.endpoint else { return }
        await watch.during(node) { await Self.copy(pieces, to: stream) }
    }

    /// A node ends a wait when the members change, so that the proxy learns them. That is no news for
    /// the proxy's client, so its wait goes on.
    private func callForWholeWait(
        _ request: Request, _ forwarding: Forwarding, with client: EnsembleClient
    ) async throws(AviaryError) -> Answer {
        let known = membersTag.withLock { $0 }
        func rest(after answer: Answer?) -> Request? {
            guard let answer,
                let tag = answer.header("Aviary-Members")?.prefix(while: { $0 != " " })
            else { return nil }
            membersTag.withLock { $0 = tag }
            return tag == known ? nil : forwarding.restOfWait(request, after: answer, now: .now)
        }
        let next: Request
        do {
            let answer = try await call(request, forwarding, with: client)
            guard let found = rest(after: answer) else { return answer }
            next = found
        } catch {
            guard let found = rest(after: error.response) else { throw error }
            next = found
        }
        return try await callForWholeWait(next, forwarding, with: client)
    }

    private func call(_ request: Request, _ forwarding: Forwarding, with client: EnsembleClient)
        async throws(AviaryError) -> Answer
    {
        switch forwarding.manner {
        case .newKey(mayUseSlot: true):
            try await client.sendOnce(request, within: forwarding.limit)
        case .newKey:
            try await client.send(request.once(), within: forwarding.limit)
        case .read, .ownKey, .harmless, .once:
            try await client.send(request, within: forwarding.limit)
        }
    }

    /// Takes the next piece only when the client has taken the last one. A body that is not complete
    /// breaks the client's connection off.
    private static func copy(
        _ pieces: any AsyncSequence<[UInt8], any Error> & Sendable, to stream: HTTPBodyStream
    ) async {
        let (drains, drained) = AsyncStream.makeStream(
            of: Void.self, bufferingPolicy: .bufferingNewest(1))
        stream.onDrained { drained.yield() }
        let copying = Task {
            var drains = drains.makeAsyncIterator()
            for try await piece in pieces {
                guard stream.write(piece), await drains.next() != nil else { break }
            }
            try Task.checkCancellation()
        }
        stream.onClosed { copying.cancel() }
        let result = await withTaskCancellationHandler {
            await copying.result
        } onCancel: {
            copying.cancel()
        }
        if case .success = result { stream.finish() } else { stream.abort() }
    }
}

extension Problem {
    init(spooling error: POSIXError) {
        let reason = String(cString: strerror(error.code.rawValue))
        self.init(.noSpace, "The proxy cannot keep the import in \(SpooledBody.folder): \(reason).")
    }
}

import Access
import Foundation
package import Gateway
package import HTTPServer
import History
import Jute
import Logging
package import Node
import NodeCore
package import Pipeline
import Replica
import Storage
import Synchronization
import Zab
import ZnodeTree

/// The gateway of a single node, with a temporary data directory.
package final class LoneGateway: Sendable {
    package let gateway: Gateway
    package let node: Node
    /// Its data directory.
    package let folder: String

    private init(_ options: GatewayOptions, _ memory: MemoryPlan) throws {
        folder = NSTemporaryDirectory() + "aviary-gateway-\(UUID().uuidString)"
        var directory = DataDirectory.Configuration(dataDirectory: folder)
        directory.preallocationBytes = 1 << 16
        var settings = NodeSettings(
            id: 1, ensemble: EnsembleMembers(quorum: .majority(voters: [1])), directory: directory)
        settings.timing.tickTime = 200
        settings.memory = memory
        settings.announcement = Array(#"{"http":"127.0.0.1:1","version":"test"}"#.utf8)
        node = try Node(
            settings, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        ) { preconditionFailure($0) }
        var options = options
        options.cluster.dataDirectory = folder
        options.version = "test"
        gateway = Gateway(
            node: node, options: options,
            snapshots: SnapshotCatalog(in: folder + "/version-2", on: PosixDisk()),
            members: ClusterMonitor(node, options.cluster), disk: PosixDisk(),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    /// Starts a node, runs a test on it when it is ready, and removes its data.
    ///
    /// - Throws: The error of the test, or `neverReady`.
    package static func run<Result: Sendable>(
        _ options: GatewayOptions = GatewayOptions(), memoryBytes: Int = .max,
        _ test: (LoneGateway) async throws -> Result
    ) async throws -> Result {
        let lone = try LoneGateway(options, MemoryPlan(totalBytes: memoryBytes))
        do {
            try await lone.node.start()
            try await lone.waitUntilReady()
            let result = try await test(lone)
            await lone.end()
            return result
        } catch {
            await lone.end()
            throw error
        }
    }

    private func waitUntilReady() async throws {
        let deadline = ContinuousClock.now + .seconds(300)
        while await !isReady() {
            guard ContinuousClock.now < deadline else { throw LoneGatewayError.neverReady }
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    /// Whether the node serves and the ensemble has its name, which the first leader creates.
    private func isReady() async -> Bool {
        guard await get("/readyz").status == 200 else { return false }
        // The history gets a transaction a moment after the tree.
        return node.served.lineage != nil && node.history.last >= node.served.view().lastApplied
    }

    private func end() async {
        await node.stop()
        do {
            try FileManager.default.removeItem(atPath: folder)
        } catch {
            preconditionFailure("cannot remove the data directory: \(error)")
        }
    }

    /// Waits until exactly `count` requests are held.
    package func waitForWaits(_ count: Int) async throws {
        let deadline = ContinuousClock.now + .seconds(300)
        while node.waits.count != count {
            guard ContinuousClock.now < deadline else {
                throw LoneGatewayError.waits(node.waits.count)
            }
            try await Task.sleep(for: .milliseconds(2))
        }
    }

    // MARK: Requests

    @discardableResult
    package func send(
        _ method: HTTPMethod, _ target: String, _ body: String = "",
        _ headers: [(name: String, value: String)] = []
    ) async -> HTTPResponse {
        await send(method, target, Array(body.utf8), headers)
    }

    package func send(
        _ method: HTTPMethod, _ target: String, _ body: [UInt8],
        _ headers: [(name: String, value: String)] = []
    ) async -> HTTPResponse {
        await gateway.send(method, target, body, headers)
    }

    /// Passes a request to the gateway, as an HTTP thread does.
    ///
    /// - Parameters:
    ///   - target: The target.
    ///   - body: The body of a POST request; nil for a GET request.
    /// - Returns: The answer if it is ready at once, and a stream that gets any later answer.
    package func begin(_ target: String, posting body: String? = nil) -> (
        direct: HTTPResponse?, later: AsyncStream<HTTPResponse>
    ) {
        let bytes = Array((body ?? "").utf8)
        let (answers, answer) = AsyncStream.makeStream(of: HTTPResponse.self)
        let head = HTTPRequestHead(
            method: body == nil ? .get : .post, target: target, headers: [("Host", "localhost")],
            contentLength: bytes.count)
        let direct = gateway.answer(
            HTTPRequest(head: head, body: bytes), CallbackClient { answer.yield($0) })
        return (direct, answers)
    }

    package func get(
        _ target: String, _ headers: [(name: String, value: String)] = []
    ) async -> HTTPResponse {
        await send(.get, target, "", headers)
    }
}

extension Gateway {
    /// Passes a request to the gateway, as the HTTP server does, and waits for its answer.
    package func send(
        _ method: HTTPMethod, _ target: String, _ body: [UInt8] = [],
        _ headers: [(name: String, value: String)] = []
    ) async -> HTTPResponse {
        let head = HTTPRequestHead(
            method: method, target: target, headers: headers + [("Host", "localhost")],
            contentLength: body.count)
        var request = HTTPRequest(head: head, body: body)
        if case .receive(let receiver, _) = bodyPolicy(for: head) {
            _ = receiver.receive(body) {}
            request = HTTPRequest(head: head, body: [], receiver: receiver)
        }
        // The thread sanitizer sees the mutex. It does not see that a continuation orders two threads,
        // if the continuation is resumed before its task has suspended.
        let response = Mutex<HTTPResponse?>(nil)
        await withCheckedContinuation { [request] continuation in
            let finish: @Sendable (HTTPResponse) -> Void = { made in
                response.withLock { $0 = made }
                continuation.resume()
            }
            if let direct = answer(request, CallbackClient(finish)) { finish(direct) }
        }
        guard let made = response.withLock({ $0 }) else { preconditionFailure("no response") }
        return made
    }
}

extension HTTPResponse {
    /// The body, with all that its stream gives.
    package var wholeBody: [UInt8] {
        get async {
            guard let stream else { return body }
            var (all, piece) = (body, [UInt8](repeating: 0, count: 4_096))
            while true {
                switch piece.withUnsafeMutableBytes({ stream.next(into: $0) {} }) {
                case .bytes(let count): all += piece[..<count]
                case .drained: await Task.yield()
                case .end, .closed: return all
                }
            }
        }
    }
}

package enum LoneGatewayError: Error {
    case neverReady
    /// The number of held requests, which is not the expected one.
    case waits(Int)
}

extension AccessOptions {
    /// Does what the settings `http.token` and `http.anonymous=write` do.
    package mutating func setToken(_ token: String) {
        adminToken = Principal.Proof(token: token.utf8)
        (trustsLocalClients, anonymous) = (false, .write)
    }
}

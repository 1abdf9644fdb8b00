internal import Glibc
internal import Synchronization

/// Serves HTTP/1.1 and 1.0 on one port, with libmicrohttpd in our own event loops.
///
/// All loops accept connections from the same socket, and a connection stays with its loop. The
/// handler is called on the thread of this loop. Before that, the server has checked the framing,
/// size and speed of the request.
package final class HTTPServer: Sendable {
    private let configuration: HTTPServerConfiguration
    private let handler: any HTTPHandler
    private let counters: ServerCounters
    private let running = Mutex<(port: Int, loops: [EventLoop])?>(nil)

    @export(interface)
    package init(_ configuration: HTTPServerConfiguration, handler: any HTTPHandler) {
        self.configuration = configuration
        self.handler = handler
        let limit = max(1, configuration.connectionLimit)
        let surplus = HTTPServer.descriptors(for: limit) - limit
        let descriptors = raiseDescriptorLimit(to: limit + surplus)
        counters = ServerCounters(connectionLimit: min(limit, max(16, descriptors - surplus)))
    }

    /// How many descriptors a process needs if its server has this many connections.
    package static func descriptors(for connections: Int) -> Int {
        connections + connections / 16 + otherDescriptors
    }

    /// How many descriptors are reserved for the log, the connections to other members and the rest
    /// of the process.
    private static let otherDescriptors = 1_000
    /// The part of `otherDescriptors` for connections that are leaving libmicrohttpd.
    static let leavingDescriptors = 256

    /// The version of libmicrohttpd that is loaded.
    package static var libraryVersion: String { Daemon.libraryVersion }

    /// Listens and starts the loops.
    ///
    /// - Throws: The reason, as a text for the user. No loop is running then.
    @export(interface)
    package func start() throws(HTTPServerError) {
        let (socket, port) = try listen(on: configuration.address, port: configuration.port)
        defer { close(socket) }
        var loops: [EventLoop] = []
        do throws(HTTPServerError) {
            while loops.count < configuration.loops {
                let loop = try EventLoop(
                    configuration: configuration, handler: handler, counters: counters)
                let copy = fcntl(socket, F_DUPFD_CLOEXEC, 0)
                guard copy >= 0 else { throw .cannotStart(reason: systemError()) }
                try loop.start(socket: copy)
                loops.append(loop)
            }
        } catch {
            stop(loops)
            throw error
        }
        running.withLock { $0 = (port, loops) }
    }

    /// The port on which the server listens; 0 before `start` and after `stop`.
    package var port: Int { running.withLock { $0 }?.port ?? 0 }

    /// Sends everything that `HTTPExchange.respond(_:flush:)` and `HTTPBodyStream.write(_:flush:)`
    /// have queued with `flush: false`. If nothing is queued, this is very fast.
    package func flush() {
        for loop in running.withLock({ $0?.loops }) ?? [] { loop.flush() }
    }

    /// Refuses new connections, and serves one more request on each connection that is in use. Then
    /// answers waiting requests with 503, and finishes all streams. Waits until writes are finished
    /// and all answers are sent, and then ends the threads. This takes at most a little longer than
    /// `drainTime` and `stopGrace` together.
    ///
    /// - Precondition: Do not call this on the thread of an event loop, because it waits for these
    ///   threads.
    @export(interface)
    package func stop() {
        stop(running.withLock { $0.take()?.loops } ?? [])
    }

    private func stop(_ loops: [EventLoop]) {
        for loop in loops { loop.stop() }
        for loop in loops { loop.join() }
    }

    package var statistics: HTTPServerStatistics {
        HTTPServerStatistics(
            connections: counters.connections.load(ordering: .relaxed),
            connectionLimit: counters.connectionLimit,
            waiting: counters.waiting.load(ordering: .relaxed),
            outside: counters.outside.load(ordering: .relaxed),
            streams: counters.streams.load(ordering: .relaxed),
            requests: counters.requests.load(ordering: .relaxed),
            refused: counters.refused.load(ordering: .relaxed),
            shedAbandoned: counters.shedAbandoned.load(ordering: .relaxed),
            shedLate: counters.shedLate.load(ordering: .relaxed),
            isShedding: monotonicNanoseconds()
                < counters.sheddingShownUntil.load(ordering: .relaxed))
    }
}

package struct HTTPServerStatistics: Equatable, Sendable {
    package let connections: Int
    /// Lower than configured if the system allows too few descriptors.
    package let connectionLimit: Int
    /// Requests that wait for their answers.
    package let waiting: Int
    /// Connections that our code serves without libmicrohttpd, because their requests have waited
    /// for more than a second.
    package let outside: Int
    /// Answers whose bodies are streams that have not ended yet.
    package let streams: Int
    /// Requests whose heads were read since the start.
    package let requests: Int
    /// Requests that the server refused itself, without the handler.
    package let refused: Int
    /// Connections that were closed before their TLS handshakes, because their clients had left.
    package let shedAbandoned: Int
    /// The same, because the server was behind.
    package let shedLate: Int
    /// Whether `shedLate` has grown in the last minute.
    package let isShedding: Bool
}

/// Numbers that the loops count, and that every thread may read.
final class ServerCounters: Sendable {
    let connectionLimit: Int
    let admitted = Mutex(ConnectionLimiter.Tally())
    /// How often a loop has refused a client because it had no idle connection to close.
    let evictionRequests = Atomic(0)
    let connections = Atomic(0)
    let waiting = Atomic(0)
    let outside = Atomic(0)
    let streams = Atomic(0)
    let requests = Atomic(0)
    let refused = Atomic(0)
    let shedAbandoned: Atomic<Int> = Atomic(0)
    let shedLate: Atomic<Int> = Atomic(0)
    let sheddingShownUntil: Atomic<UInt64> = Atomic(0)
    /// The connections that have a `sparedUntil`.
    let spared: Atomic<Int> = Atomic(0)
    /// The size of all large request bodies together, from their first byte until their requests
    /// are handled.
    let bodies = Atomic(0)
    /// The size of all large answers together, while they are being sent.
    let answers = Atomic(0)
    /// The same for smaller answers, except the smallest.
    let smallAnswers = Atomic(0)
    /// The size of the large answers that other threads have made, and the loop has not taken yet.
    let queuedAnswers = Atomic(0)
    /// The expected size of the large answers to writes that are in progress.
    let reservedAnswers = Atomic(0)

    init(connectionLimit: Int) {
        self.connectionLimit = connectionLimit
    }
}

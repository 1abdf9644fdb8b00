internal import Dispatch
internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import Synchronization

/// Finds the addresses of host names, and remembers the last known addresses of each name.
///
/// If no DNS server answers, a lookup takes many seconds. So each lookup has its own thread, and
/// does not delay the lookups of other names. If the addresses of a name are already known, a
/// caller waits only a short time for new ones.
final class DNSCache: Sendable {
    /// Looks up names as the system does, for example with DNS.
    static let system = DNSCache { host in try systemAddresses(of: host) }

    /// How long a lookup may take before the last known addresses are used. The next caller gets
    /// the new addresses.
    private static let timeout = TimeAmount.milliseconds(100)

    private struct State {
        var known: [String: [SocketAddress]] = [:]
        /// For each name that is being looked up, the callers that wait for it.
        var waiting: [String: [EventLoopPromise<[SocketAddress]>]] = [:]
    }

    private let lookUp: @Sendable (String) throws -> [SocketAddress]
    private let state = Mutex(State())

    /// - Parameter lookUp: Returns the addresses of a name. It may block.
    init(lookUp: @escaping @Sendable (String) throws -> [SocketAddress]) {
        self.lookUp = lookUp
    }

    /// Finds the addresses of a host name. An IP address is returned without a lookup.
    ///
    /// - Returns: At least one address, in a later turn of the loop.
    func addresses(
        of host: String, port: Int, on eventLoop: any EventLoop
    ) -> EventLoopFuture<[SocketAddress]> {
        let promise = eventLoop.makePromise(of: [SocketAddress].self)
        if let literal = try? SocketAddress(ipAddress: host, port: port) {
            eventLoop.execute { promise.succeed([literal]) }
            return promise.futureResult
        }
        let (isFirst, known) = state.withLock { state in
            state.waiting[host, default: []].append(promise)
            return (state.waiting[host]?.count == 1, state.known[host])
        }
        if isFirst {
            // Each lookup has its own queue, because a shared queue has a limited number of
            // threads.
            DispatchQueue(label: "lookup of \(host)").async { [self] in resolve(host) }
        }
        if let known {
            // If the lookup is faster, the promise already has its result, and this call changes
            // nothing.
            eventLoop.scheduleTask(in: DNSCache.timeout) { promise.succeed(known) }
        }
        return promise.futureResult.map { addresses in
            addresses.map { address in
                var address = address
                address.port = port
                return address
            }
        }
    }

    private func resolve(_ host: String) {
        let found = Result { try lookUp(host) }
        let (waiting, known) = state.withLock { state in
            if case .success(let addresses) = found { state.known[host] = addresses }
            return (state.waiting.removeValue(forKey: host) ?? [], state.known[host])
        }
        for promise in waiting {
            if let known { promise.succeed(known) } else { promise.completeWith(found) }
        }
    }
}

/// - Throws: Why a name has no address.
package func checkResolves(_ host: String) async throws {
    _ = try await withCheckedThrowingContinuation { continuation in
        DispatchQueue.global().async {
            continuation.resume(with: Result { try systemAddresses(of: host) })
        }
    }
}

/// The host name has no address, or could not be looked up.
struct UnknownHost: Error, CustomStringConvertible {
    let host: String
    let problem: String

    var description: String { "cannot find the address of \(host): \(problem)" }
}

/// Looks up a name. Blocks until the system has an answer.
private func systemAddresses(of host: String) throws -> [SocketAddress] {
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    var found: UnsafeMutablePointer<addrinfo>?
    let code = getaddrinfo(host, nil, &hints, &found)
    guard code == 0 else {
        throw UnknownHost(host: host, problem: String(cString: gai_strerror(code)))
    }
    defer { freeaddrinfo(found) }
    var addresses: [SocketAddress] = []
    var candidate = found
    while let info = candidate?.pointee {
        candidate = info.ai_next
        guard let address = UnsafeRawPointer(info.ai_addr) else { continue }
        switch info.ai_family {
        case AF_INET:
            addresses.append(SocketAddress(address.load(as: sockaddr_in.self), host: host))
        case AF_INET6:
            addresses.append(SocketAddress(address.load(as: sockaddr_in6.self), host: host))
        default:
            break
        }
    }
    guard !addresses.isEmpty else { throw UnknownHost(host: host, problem: "no IP address") }
    return addresses
}

/// Gives the addresses of a member to one connection attempt of NIO. NIO's own resolver is not
/// used, because it looks up only one name at a time, and does a lookup even for an IP address.
struct MemberResolver: Resolver, Sendable {
    private let addresses: EventLoopFuture<[SocketAddress]>

    init(_ member: PeerAddress, on eventLoop: any EventLoop) {
        addresses = DNSCache.system.addresses(of: member.host, port: member.port, on: eventLoop)
    }

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        addresses.map { $0.filter { $0.protocol == .inet } }
    }

    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        addresses.map { $0.filter { $0.protocol == .inet6 } }
    }

    func cancelQueries() {}
}

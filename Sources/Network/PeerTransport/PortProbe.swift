internal import NIOCore
internal import TLS

/// What a handshake with another member's port shows. The probe sends no message.
package enum PortProbe: Equatable, Sendable {
    /// A member of this generation listens there.
    case reached
    /// That member knows that this node was removed.
    case revoked
    case failed

    private static let timeout: Duration = .seconds(2)

    /// Tries all addresses at once.
    package static func run(_ addresses: [PeerAddress], with tls: MemberTLS) async -> [PeerAddress:
        PortProbe]
    {
        await withTaskGroup(of: (PeerAddress, PortProbe).self) { group in
            for address in addresses {
                group.addTask { (address, await run(address, with: tls)) }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    private static func run(_ address: PeerAddress, with tls: MemberTLS) async -> PortProbe {
        // Only the first result counts: a completed promise ignores later results.
        let result = SharedTimer.loop.makePromise(of: PortProbe.self)
        SharedTimer.loop.execute { begin(address, tls: tls, result: result) }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { caller in
                result.futureResult.whenSuccess { caller.resume(returning: $0) }
            }
        } onCancel: {
            result.succeed(.failed)
        }
    }

    private static func begin(
        _ address: PeerAddress, tls: MemberTLS, result: EventLoopPromise<PortProbe>
    ) {
        let dial = ConnectAttempt(eventLoop: SharedTimer.loop, tls: tls)
        let timer = SharedTimer.loop.scheduleTask(in: TimeAmount(timeout)) {
            result.succeed(.failed)
        }
        dial.start(to: address, timeout: timeout) { dialed in
            do {
                let channel = try dialed.get()
                result.futureResult.whenComplete { _ in channel.close(promise: nil) }
                try channel.pipeline.syncOperations.addHandler(ProbeHandler(result))
                // The other side now judges this node's certificate, and then closes the connection.
                channel.close(mode: .output, promise: nil)
            } catch {
                result.succeed(.failed)
            }
        }
        result.futureResult.assumeIsolated().whenComplete { _ in
            timer.cancel()
            dial.cancel()
        }
    }
}

/// Waits for the end of a probe's connection.
private final class ProbeHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let result: EventLoopPromise<PortProbe>

    init(_ result: EventLoopPromise<PortProbe>) { self.result = result }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        result.succeed((error as? TLSError)?.isOwnKeyRevoked == true ? .revoked : .reached)
    }

    func channelInactive(context: ChannelHandlerContext) { result.succeed(.reached) }
}

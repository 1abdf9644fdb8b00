internal import NIOCore
package import TLS

/// Who listens at a port, as far as one handshake shows. It accepts any certificate, and sends no message.
package enum PortOccupant: Equatable, Sendable {
    case nobody
    /// A server has accepted the connection, but it is frozen or has no TLS.
    case unknown
    case server(Certificate)

    private static let timeout: Duration = .seconds(3)

    /// The server gets the certificate of `context`, if that has one.
    package static func find(at address: PeerAddress, with context: TLSContext) async
        -> PortOccupant
    {
        let loop = SharedTimer.loop
        // Only the first result counts: a completed promise ignores later results.
        let result = loop.makePromise(of: PortOccupant.self)
        loop.execute {
            let dial = ConnectAttempt(eventLoop: loop, tls: nil)
            dial.start(to: address, timeout: timeout) { dialed in
                guard case .success(let channel) = dialed else { return result.succeed(.nobody) }
                shakeHands(on: channel, host: address.host, TLSProfile(context, .none), result)
            }
            result.futureResult.assumeIsolated().whenComplete { _ in dial.cancel() }
        }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { caller in
                result.futureResult.whenSuccess { caller.resume(returning: $0) }
            }
        } onCancel: {
            result.succeed(.unknown)
        }
    }

    private static func shakeHands(
        on channel: any Channel, host: String, _ profile: TLSProfile,
        _ result: EventLoopPromise<PortOccupant>
    ) {
        channel.eventLoop.scheduleTask(in: TimeAmount(timeout)) {
            result.succeed(.unknown)
            channel.close(promise: nil)
        }
        do {
            try startClientTLS(channel, serverName: host, profile) { _ in
                result.succeed(channel.shownCertificate.map(PortOccupant.server) ?? .unknown)
                // The other side now judges this node's certificate, and then closes the connection.
                channel.close(mode: .output, promise: nil)
            }
        } catch {
            result.succeed(.unknown)
        }
    }
}

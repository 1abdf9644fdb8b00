import NIOCore

/// The sockets of closed connections whose clients have not read the last bytes yet. They no longer
/// count for the limits of the service, so they have their own limits. Otherwise they could use up
/// the memory, or the file descriptors that the log needs.
final class ClosingSockets {
    /// The oldest first.
    private var sockets: [(channel: any Channel, bytes: Int)] = []

    /// How long a client has to read the last bytes.
    private static let lingerTime = TimeAmount.seconds(2)
    private static let maxSockets = 64
    private static let maxBytes = 32 << 20

    /// Sends the last bytes, and then closes the socket. Above the limits, the oldest other sockets
    /// are closed at once.
    func close(_ channel: any Channel, after bytes: [UInt8]) {
        sockets.append((channel, channel.unsentBytes + bytes.count))
        let deadline = channel.eventLoop.scheduleTask(in: Self.lingerTime) {
            channel.close(promise: nil)
        }
        let sent = channel.eventLoop.makePromise(of: Void.self)
        channel.send(bytes, promise: sent)
        sent.futureResult.assumeIsolated().whenComplete { [self] _ in
            deadline.cancel()
            sockets.removeAll { $0.channel === channel }
            channel.close(promise: nil)
        }
        while sockets.count > 1,
            sockets.count > Self.maxSockets
                || sockets.reduce(0, { $0 + $1.bytes }) > Self.maxBytes
        {
            sockets.removeFirst().channel.close(promise: nil)
        }
    }
}

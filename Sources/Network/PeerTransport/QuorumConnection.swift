internal import Jute
internal import NIOCore

/// The owner of a quorum connection. The connection's methods never call the owner directly.
protocol QuorumConnectionOwner: AnyObject {
    func connection(
        _ connection: QuorumConnection, received element: LearnerStreamDecoder.Element)
    /// Called when bytes have arrived that complete no element.
    func connectionReceivedPart(_ connection: QuorumConnection)
    /// Called when all received elements were delivered.
    func connectionFinishedReading(_ connection: QuorumConnection)
    /// Called when the connection has ended, but not if the owner has called `close`. This is the
    /// last call for the connection.
    func connection(_ connection: QuorumConnection, endedBy reason: CloseReason)
}

/// One socket between a leader and a learner. It carries packets in both directions. Between its
/// packets, the leader may also send a snapshot.
///
/// Packets are collected and sent as a batch, with one write. May be used only on its event loop.
final class QuorumConnection: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    /// Chunks of a snapshot are written until the number of unsent bytes is above the high mark.
    /// Writing continues when this number is below the low mark.
    private static let waterMarks = ChannelOptions.Types.WriteBufferWaterMark(
        low: 256 << 10, high: 1 << 20)
    /// How many bytes of a snapshot are written in one turn of the loop. With this limit, other
    /// connections do not have to wait long.
    private static let snapshotTurn = 1 << 20
    /// When a batch was sent, its memory is used again for the next one. If the memory is larger
    /// than this, it is freed instead.
    private static let keptCapacity = 1 << 20

    let id: ConnectionID
    let channel: any Channel
    private let outboundLimit: Int
    /// Not `weak`, see `WeakLink`. An owner closes its connections in its `deinit`.
    private unowned var owner: (any QuorumConnectionOwner)?
    private var isOpen = true
    /// Whether the other side's Unix user must still be checked.
    private var checksUser: Bool
    /// Why this side has closed the connection; nil if the other side has closed it.
    private var reason: CloseReason?

    private var decoder: LearnerStreamDecoder
    private var isPaused = false
    /// Whether a write is in progress. If a write fails, NIO reads all remaining bytes from the
    /// socket before the write returns. These bytes are processed in a later turn of the loop,
    /// because methods must not call the owner directly.
    private var isWriting = false

    /// The packets that the next `flush` sends.
    private var batch: ByteBuffer
    /// The source of the snapshot that is being sent; `batch` is sent after it.
    private var snapshot: (() -> [UInt8]?)?
    private var isPumpScheduled = false
    /// Called when the number of unsent bytes is below the low mark.
    private var onReady: (() -> Void)?

    /// Adds itself to the pipeline of a connected or accepted channel.
    ///
    /// - Parameters:
    ///   - channel: The socket.
    ///   - id: The owner's number for this connection.
    ///   - source: Whether the other side is a leader or a learner.
    ///   - outboundLimit: How many bytes may wait to be sent, not counting a snapshot. At least
    ///     1 MiB.
    ///   - checksUser: Whether a connection on loopback needs TLS, or the node's own user.
    ///   - owner: Gets the callbacks.
    /// - Throws: An error of NIO if the channel is already closed.
    init(
        channel: any Channel, id: ConnectionID, from source: LearnerStreamDecoder.Source,
        outboundLimit: Int = 64 << 20, checksUser: Bool = false, owner: any QuorumConnectionOwner
    ) throws {
        self.checksUser = checksUser
        self.channel = channel
        self.id = id
        self.outboundLimit = outboundLimit
        self.owner = owner
        decoder = LearnerStreamDecoder(from: source)
        batch = channel.allocator.buffer(capacity: 4096)
        try channel.syncOptions?.setOption(
            .writeBufferWaterMark, value: QuorumConnection.waterMarks)
        try channel.pipeline.syncOperations.addHandler(self)
    }

    /// Closes the connection without telling the owner.
    func close() {
        owner = nil
        closeChannel()
    }

    private func fail(_ reason: CloseReason) {
        if self.reason == nil { self.reason = reason }
        closeChannel()
    }

    private func closeChannel() {
        guard isOpen else { return }
        isOpen = false
        snapshot = nil
        onReady = nil
        batch = ByteBuffer()
        channel.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        snapshot = nil
        channel.eventLoop.assumeIsolated().execute { [self] in
            isOpen = false
            owner?.connection(self, endedBy: reason ?? .endOfStream)
            owner = nil
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        fail(.failed(describe(connectionError: error)))
    }
}

extension QuorumConnection {
    // MARK: Sending

    func send(_ packet: QuorumPacket) {
        guard isOpen else { return }
        batch.write(packet)
        if batch.readableBytes > outboundLimit {
            fail(.outboundOverflow(bytes: batch.readableBytes))
        }
    }

    /// Sends the batch. During a snapshot, the batch is kept until the snapshot is sent.
    func flush() {
        guard isOpen, snapshot == nil, batch.readableBytes > 0 else { return }
        withWritingFlag {
            channel.writeAndFlush(batch, promise: nil)
        }
        if batch.capacity > QuorumConnection.keptCapacity {
            batch = channel.allocator.buffer(capacity: 4096)
        } else {
            batch.clear()
        }
        // `unsentBytes` is slow, and few bytes wait in a writable channel.
        let waiting = channel.isWritable ? 0 : unsentBytes
        if waiting > outboundLimit { fail(.outboundOverflow(bytes: waiting)) }
    }

    /// Sends the batch and then a snapshot: its header, all chunks, and the signature.
    ///
    /// - Precondition: No other snapshot is being sent.
    func send(snapshot header: QuorumPacket, chunks: @escaping () -> [UInt8]?) {
        guard isOpen else { return }
        precondition(snapshot == nil, "one snapshot at a time")
        send(header)
        flush()
        guard isOpen else { return }
        snapshot = chunks
        scheduleSnapshotChunks()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        guard channel.isWritable else { return }
        if snapshot != nil { scheduleSnapshotChunks() } else { notifyReady() }
    }

    /// Calls `action` once, in a later turn of the loop, when at most 1 MiB still waits to be sent.
    /// Must not be used during a snapshot.
    func whenReady(_ action: @escaping () -> Void) {
        guard isOpen else { return }
        flush()
        onReady = action
        if channel.isWritable { notifyReady() }
    }

    private func notifyReady() {
        guard let action = onReady.take() else { return }
        channel.eventLoop.assumeIsolated().execute { [self] in
            if isOpen { action() }
        }
    }

    private func scheduleSnapshotChunks() {
        guard !isPumpScheduled else { return }
        isPumpScheduled = true
        // NIO runs all tasks that are due before it reads from the sockets. Without a delay, this
        // leader would read nothing for as long as the learner takes the snapshot fast enough.
        channel.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(1)) { [self] in
            isPumpScheduled = false
            sendSnapshotChunks()
        }
    }

    /// Writes chunks while the socket accepts them, but only about `snapshotTurn` bytes in one turn
    /// of the loop.
    private func sendSnapshotChunks() {
        guard isOpen, let next = snapshot else { return }
        var turn = 0
        while turn < QuorumConnection.snapshotTurn, channel.isWritable {
            guard let chunk = next() else { return finishSnapshot() }
            turn += max(1, chunk.count)
            withWritingFlag { channel.write(ByteBuffer(bytes: chunk), promise: nil) }
        }
        withWritingFlag { channel.flush() }
        if isOpen, channel.isWritable { scheduleSnapshotChunks() }
    }

    private func finishSnapshot() {
        var signature = ByteBuffer()
        signature.writeInteger(Int32(LearnerStreamDecoder.snapshotSignature.count))
        signature.writeBytes(LearnerStreamDecoder.snapshotSignature)
        snapshot = nil
        withWritingFlag { channel.writeAndFlush(signature, promise: nil) }
        flush()
    }

    /// Bytes that the socket has not accepted yet.
    var unsentBytes: Int {
        do {
            return try channel.syncOptions?.getOption(.bufferedWritableBytes) ?? 0
        } catch {
            fail(.failed(describe(connectionError: error)))
            return 0
        }
    }

    private func withWritingFlag(_ write: () -> Void) {
        isWriting = true
        write()
        isWriting = false
    }

    // MARK: Reading

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard isOpen else { return }
        if exchange(&checksUser, with: false), let refusal = channel.userRefusal {
            return fail(.failed(refusal.description))
        }
        unwrapInboundIn(data).withUnsafeReadableBytes { decoder.feed($0) }
        if isWriting { processInputLater() } else { processInput() }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        if isOpen, !isWriting { owner?.connectionFinishedReading(self) }
    }

    /// Stops delivering packets. When the buffers of the socket are full, the other side must stop
    /// sending.
    func pauseReading() {
        guard isOpen else { return }
        isPaused = true
        setAutoRead(false)
    }

    func resumeReading() {
        guard isOpen, isPaused else { return }
        isPaused = false
        setAutoRead(true)
        processInputLater()
    }

    /// Delivers the received elements in a later turn of the loop.
    private func processInputLater() {
        channel.eventLoop.assumeIsolated().execute { [self] in
            processInput()
            owner?.connectionFinishedReading(self)
        }
    }

    /// Ends the snapshot that is being received. The last `unused` bytes that have arrived come
    /// after the snapshot.
    func endSnapshot(unused: Int) { decoder.endSnapshot(unused: unused) }

    private func setAutoRead(_ value: Bool) {
        do {
            try channel.syncOptions?.setOption(.autoRead, value: value)
        } catch {
            fail(.failed(describe(connectionError: error)))
        }
    }

    private func processInput() {
        do throws(JuteError) {
            var hasDelivered = false
            // The owner can pause or close the connection in this loop. A failed write also closes
            // the connection, but packets that arrived before are still delivered.
            while !isPaused, let owner, let element = try decoder.next() {
                hasDelivered = true
                owner.connection(self, received: element)
            }
            if !hasDelivered { owner?.connectionReceivedPart(self) }
        } catch {
            fail(.malformed(error))
        }
    }
}

import NIOCore

extension Channel {
    /// Sends bytes in pieces. NIO frees a buffer only when all of it is sent. So with one large
    /// buffer, `unsentBytes` would not tell how much memory a slow client uses.
    func send(_ bytes: [UInt8], promise: EventLoopPromise<Void>? = nil) {
        let pieceBytes = 64 << 10
        var rest = bytes[...]
        while rest.count > pieceBytes {
            write(ByteBuffer(bytes: rest.prefix(pieceBytes)), promise: nil)
            rest.removeFirst(pieceBytes)
        }
        writeAndFlush(ByteBuffer(bytes: rest), promise: promise)
    }

    /// How many bytes the kernel has not accepted yet; 0 if they are few.
    var unsentBytes: Int {
        guard isActive, !isWritable else { return 0 }
        // The option can be read unless the channel is closed, and then nothing waits.
        return (try? syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
    }
}

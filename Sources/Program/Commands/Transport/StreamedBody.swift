import AviaryKit
import NIOCore

/// Passes the pieces of an answer's body to their reader, and reads the connection only as fast.
struct StreamedBody {
    typealias Pieces = NIOThrowingAsyncSequenceProducer<
        [UInt8], any Error, NIOAsyncSequenceProducerBackPressureStrategies.HighLowWatermark, Valve
    >

    struct Valve: NIOAsyncSequenceProducerDelegate {
        let channel: any Channel

        func produceMore() {
            // This fails only on a closed connection, which ends the body anyway.
            _ = channel.setOption(.autoRead, value: true)
        }

        func didTerminate() { channel.close(promise: nil) }
    }

    /// A body of up to this size is read whole, so that a failure can still lead to another node.
    private static let maxWholeBytes: Int = 256 << 10

    private let source: Pieces.Source
    private let channel: any Channel

    /// Nil if the body of this answer is read whole.
    static func begin(_ answer: inout Answer, on channel: any Channel) -> StreamedBody? {
        let length = answer.header("Content-Length").flatMap { Int($0) }
        guard answer.status == 200, answer.isFromNode, length ?? .max > maxWholeBytes else {
            return nil
        }
        let new = Pieces.makeSequence(
            backPressureStrategy: .init(lowWatermark: 4, highWatermark: 8), finishOnDeinit: true,
            delegate: Valve(channel: channel))
        answer.stream = new.sequence
        return StreamedBody(source: new.source, channel: channel)
    }

    /// Must be called on the channel's event loop.
    func add(_ piece: ByteBuffer) {
        guard source.yield(Array(piece.readableBytesView)) == .stopProducing else { return }
        // This fails only on a closed connection, which ends the body anyway.
        _ = channel.setOption(.autoRead, value: false)
    }

    /// Only the first call counts.
    func end(with failure: TransportFailure?) {
        if let failure { source.finish(failure) } else { source.finish() }
        channel.close(promise: nil)
    }
}

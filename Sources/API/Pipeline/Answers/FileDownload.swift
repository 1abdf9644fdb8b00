import Dispatch
import HTTPServer
package import Storage
import Synchronization

extension HTTPBodyStream {
    /// The queue on which the pieces of bodies are made, so that the HTTP threads do not wait for a
    /// disk or for long work.
    private static let writing = DispatchQueue(label: "aviary.download", attributes: .concurrent)
    /// The approximate size of a piece. Only one piece of a body is in memory at a time.
    package static let pieceBytes = 256 << 10

    /// Sends a body piece by piece. Makes each piece when the connection has taken the previous
    /// one.
    ///
    /// - Parameters:
    ///   - call: The request. If its client loses its rights, the body is broken off.
    ///   - slot: Is kept until the body has ended.
    ///   - next: Makes a piece, on a separate queue. An empty piece ends the body.
    package func send(
        to call: Call, in slot: ConcurrencyLimit.Slot, _ next: @escaping @Sendable () -> [UInt8]
    ) {
        let (authenticator, credentials) = (call.context.authenticator, call.credentials)
        // A reader that asks again before a piece has arrived must not get the end first.
        let turn = Mutex(())
        onDrained {
            Self.writing.async {
                guard authenticator.isCurrent(credentials) else { return self.abort() }
                turn.withLock { _ in
                    let piece = withExtendedLifetime(slot, next)
                    if piece.isEmpty { self.finish() } else { self.write(piece) }
                }
            }
        }
    }

    /// Makes a body that sends a file.
    ///
    /// - Parameters:
    ///   - file: The file, which stays open until all of it is sent.
    ///   - sizeBytes: The size of the file.
    ///   - call: The request.
    ///   - slot: Is kept until the body has ended.
    package convenience init(
        _ file: any DiskFile, sizeBytes: Int, to call: Call, in slot: ConcurrencyLimit.Slot
    ) {
        self.init(lengthBytes: sizeBytes)
        let sent = Mutex(0)
        send(to: call, in: slot) {
            let start = sent.withLock { $0 }
            do throws(StorageError) {
                let piece = try file.read(min(Self.pieceBytes, sizeBytes - start), at: start)
                sent.withLock { $0 += piece.count }
                return piece
            } catch {
                // End the body early. The client sees that the body is shorter than its
                // `Content-Length`.
                return []
            }
        }
    }
}

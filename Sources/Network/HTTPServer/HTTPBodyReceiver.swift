/// Receives the body of one request in pieces, so that it is not collected in memory.
///
/// The server calls the methods on the thread of its event loop. They must not block this thread.
/// So a receiver that writes to a disk uses another thread for this. If too many bytes are waiting
/// for the disk, `receive` returns false.
package protocol HTTPBodyReceiver: AnyObject, Sendable {
    /// Takes the next piece.
    ///
    /// - Parameters:
    ///   - piece: The next bytes of the body.
    ///   - resume: If `receive` returns false, the receiver calls this closure when it has capacity
    ///     again, on any thread.
    /// - Returns: Whether there is capacity for more.
    func receive(_ piece: [UInt8], resume: @escaping @Sendable () -> Void) -> Bool

    /// Called if the rest of the body will not arrive: the client has disconnected, was too slow or
    /// has sent too much, or the server is stopping.
    func abandon()
}

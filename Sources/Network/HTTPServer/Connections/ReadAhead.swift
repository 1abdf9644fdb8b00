/// The bytes that were taken from a socket before GnuTLS asked for them. GnuTLS asks for the header
/// of a record and then for the rest, which would be two system calls.
struct ReadAhead {
    /// How many bytes one system call reads ahead at most.
    static let capacity = 4 << 10

    /// Has no memory while it is empty.
    private(set) var bytes: ArraySlice<UInt8> = []

    /// Fills the beginning of `buffer` with the next bytes.
    ///
    /// - Parameters:
    ///   - buffer: Where GnuTLS wants the bytes.
    ///   - scratch: Memory that is used only during this call.
    ///   - receive: Reads the socket, like `recv`. It is called only if no bytes are left here.
    /// - Returns: The number of bytes, or the result of `receive` if there are none.
    mutating func read(
        into buffer: UnsafeMutableRawBufferPointer, scratch: UnsafeMutableRawBufferPointer,
        receive: (UnsafeMutableRawBufferPointer) -> Int
    ) -> Int {
        if bytes.isEmpty {
            guard buffer.count < scratch.count else { return receive(buffer) }
            let received = receive(scratch)
            guard received > 0 else { return received }
            bytes = Array(UnsafeRawBufferPointer(rebasing: scratch[..<received]))[...]
        }
        let count = min(buffer.count, bytes.count)
        bytes.prefix(count).withUnsafeBytes { buffer.copyMemory(from: $0) }
        bytes = count < bytes.count ? bytes.dropFirst(count) : []
        return count
    }
}

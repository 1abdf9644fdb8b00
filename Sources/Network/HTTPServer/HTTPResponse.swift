internal import Glibc

/// An answer. The server adds `Content-Length`, `Date` and `Connection`.
///
/// The handler gives the same answer to HEAD as to GET. For HEAD, the server sends the length of
/// the body, but not the body.
package struct HTTPResponse: Sendable {
    package var status: Int
    package var headers: HTTPResponseHeaders
    package var body: [UInt8]
    /// A body that is sent in pieces, instead of `body`. A stream can be used for only one answer.
    package var stream: HTTPBodyStream? { rare?.stream }
    package var closesConnection = false
    /// Whether the request has changed nothing, although it is neither GET nor HEAD. If so, and if
    /// there is no memory for the answer, the client gets status 503 and can repeat the request.
    package var isRepeatable = false
    /// Whether the answer is sent even if there is no memory for answers. For other members.
    package var isEssential = false
    /// For this long, a full server does not close the idle connection to admit others.
    package var sparedSeconds: UInt8 = 0
    /// A closure that takes back what the answer grants, such as a lock. If the client has closed
    /// the connection or only its sending side, the closure is called, and the answer is not sent.
    package var onUndelivered: (@Sendable () -> Void)? {
        get { rare?.onUndelivered }
        set { rare = Extras(stream: stream, action: newValue, queued: queued) }
    }
    /// Counts a large answer while it waits for the loop's thread.
    var queued: QueuedAnswer? {
        get { rare?.queued }
        set { rare = Extras(stream: stream, action: onUndelivered, queued: newValue) }
    }
    private var rare: Extras?

    /// Whether no budget counts this answer, and nothing depends on its delivery.
    var isPlain: Bool { rare == nil && body.count <= Connection.uncountedAnswerBytes }

    /// What few answers have. It is kept apart, so that the others are quick to copy.
    private final class Extras: Sendable {
        let stream: HTTPBodyStream?
        let onUndelivered: (@Sendable () -> Void)?
        let queued: QueuedAnswer?

        init(stream: HTTPBodyStream?, action: (@Sendable () -> Void)?, queued: QueuedAnswer?) {
            self.stream = stream
            onUndelivered = action
            self.queued = queued
        }
    }

    package init(
        status: Int, headers: HTTPResponseHeaders = HTTPResponseHeaders(), body: [UInt8] = [],
        stream: HTTPBodyStream? = nil
    ) {
        self.status = status
        self.headers = headers
        self.body = body
        rare = stream.map { Extras(stream: $0, action: nil, queued: nil) }
    }

    /// Called for an answer that will not be sent.
    func discard() {
        stream?.close()
        onUndelivered?()
    }
}

/// The header fields of an answer, in one block of bytes. A NUL follows each name and each value.
/// So all fields together need only one allocation.
package struct HTTPResponseHeaders: Sendable {
    package var block: [UInt8] = []

    package init(reservingBytes capacity: Int = 0) {
        if capacity > 0 { block.reserveCapacity(capacity) }
    }

    /// Adds a field. An empty value adds nothing.
    ///
    /// - Precondition: The value has no control characters except tabs. So encode data from clients
    ///   first.
    @_disfavoredOverload  // A literal uses the faster method below.
    package mutating func add(_ name: StaticString, _ value: String) {
        var value = value
        value.withUTF8 { add(name, bytes: $0) }
    }

    /// Adds a field with a value from the source code.
    ///
    /// - Precondition: The value has no control characters except tabs. This is not checked.
    @inline(__always) package mutating func add(_ name: StaticString, _ value: StaticString) {
        value.withUTF8Buffer { append(name, $0) }
    }

    package mutating func add(_ name: StaticString, bytes value: [UInt8]) {
        value.withUnsafeBufferPointer { add(name, bytes: $0) }
    }

    package mutating func add(_ name: StaticString, bytes value: ArraySlice<UInt8>) {
        value.withUnsafeBufferPointer { add(name, bytes: $0) }
    }

    package mutating func add(_ name: StaticString, bytes value: UnsafeBufferPointer<UInt8>) {
        precondition(
            value.allSatisfy { $0 >= 0x20 && $0 != 0x7F || $0 == UInt8(ascii: "\t") },
            "control character in header \(name)")
        append(name, value)
    }

    /// Adds a field of another server's answer. One that is empty or has a control character is left out.
    package mutating func add(foreignName name: String, value: String) {
        guard !name.isEmpty, !value.isEmpty, name.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }),
            value.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F })
        else { return }
        block += name.utf8
        block.append(0)
        block += value.utf8
        block.append(0)
    }

    @inline(__always) private mutating func append(
        _ name: StaticString, _ value: UnsafeBufferPointer<UInt8>
    ) {
        if value.isEmpty { return }
        // One append takes much less time than four.
        block.append(addingCapacity: name.utf8CodeUnitCount + value.count + 2) { span in
            span.withUnsafeMutableBufferPointer { space, written in
                let endOfName = name.withUTF8Buffer { space.initialize(fromContentsOf: $0) }
                let end = space[(endOfName + 1)...].initialize(fromContentsOf: value)
                (space[endOfName], space[end]) = (0, 0)
                written = end + 1
            }
        }
    }

    /// The value of the first field that has exactly this name.
    package func value(of name: String) -> String? {
        let parts = block.split(separator: 0)
        let place = stride(from: 0, to: parts.count, by: 2).first {
            parts[$0].elementsEqual(name.utf8)
        }
        return place.map { String(decoding: parts[$0 + 1], as: UTF8.self) }
    }

    /// Calls `body` with each field in order. A NUL follows each name and each value.
    func forEachField(
        _ body: (_ name: UnsafeBufferPointer<CChar>, _ value: UnsafeBufferPointer<CChar>) -> Void
    ) {
        block.withUnsafeBytes { block in
            guard var next = block.baseAddress?.assumingMemoryBound(to: CChar.self) else { return }
            let end = next + block.count
            func take() -> UnsafeBufferPointer<CChar> {
                let part = UnsafeBufferPointer(start: next, count: strlen(next))
                next += part.count + 1
                return part
            }
            while next < end {
                let name = take()
                body(name, take())
            }
        }
    }
}

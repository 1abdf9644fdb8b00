import Glibc

/// The head of a request. The handler uses it to decide how long the body may be.
///
/// This is a class, because many steps of a request keep the head, and a struct is slow to copy.
package final class HTTPRequestHead: Sendable {
    package let method: HTTPMethod
    package let context: RequestContext
    /// When the head was complete.
    package let receivedAt: Uptime

    private let target: [UInt8]
    /// The position of the question mark in the target; its length if there is none.
    private let pathLength: Int

    package init(method: HTTPMethod, target: [UInt8], context: RequestContext) {
        self.method = method
        self.target = target
        self.context = context
        pathLength = target.withUnsafeBufferPointer(\.questionMark) ?? target.count
        receivedAt = .now
    }

    package var headers: HTTPHeaders { context.headers }
    package var peerAddress: String { context.peerAddress }
    package var certificate: ClientCertificate? { context.certificate }
    package var isVersion10: Bool { context.isVersion10 }
    package var contentLength: Int? { context.contentLength }
    /// The size of the target and of all names and values.
    package var byteCount: Int { target.count + context.headers.bytes.count }

    /// What counts as one address for limits: an IPv4 address, or the first 64 bits of an IPv6
    /// address, because one machine can often use all addresses that begin with them.
    package var peerNetwork: String { network(of: peerAddress) }

    /// The path exactly as the client sent it, still percent-encoded. It begins with a slash,
    /// except for the `*` of `OPTIONS *`. It contains only printable ASCII, and two hex digits
    /// after every `%`.
    package var rawPath: ArraySlice<UInt8> { target[..<pathLength] }

    /// Like `rawPath`, for a search that would otherwise count references all the time.
    @inline(__always) package func withRawPath<Result, Failure>(
        _ body: (UnsafeBufferPointer<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try target.withUnsafeBufferPointer { bytes throws(Failure) in
            try body(.init(rebasing: bytes[..<pathLength]))
        }
    }

    /// The path and the query, as the client sent them.
    package var rawTarget: ArraySlice<UInt8> { target[...] }

    /// The text after the first question mark, as the client sent it. Nil if there is no question
    /// mark.
    package var rawQuery: ArraySlice<UInt8>? {
        pathLength < target.count ? target[(pathLength + 1)...] : nil
    }
}

package struct ClientCertificate: Equatable, Sendable {
    /// The owner's name, such as `CN=alice,O=example`.
    package let subject: String
    /// Its alternative names, such as `URI:spiffe://example.org/web`.
    package let otherNames: [[UInt8]]
    /// Whether this is the certificate of a member of the ensemble.
    package let isOfMember: Bool

    package init(subject: String, otherNames: [[UInt8]] = [], isOfMember: Bool = false) {
        self.otherNames = otherNames
        self.subject = subject
        self.isOfMember = isOfMember
    }
}

/// A whole request.
package struct HTTPRequest: Sendable {
    package let head: HTTPRequestHead
    /// The body, without the framing of its chunks.
    package let body: [UInt8]
    /// The receiver that got the body. If there is one, `body` is empty.
    package let receiver: (any HTTPBodyReceiver)?
    /// As long as this object exists, the body counts for the limit `bodyMemoryBytes`. Nil for a
    /// small body.
    var memory: BodyMemory?
    /// Whether the system has reported, less than a millisecond before the head was complete, that
    /// the client was connected. This saves a call of `HTTPExchange.hasPeerFinished`.
    package internal(set) var wasJustConnected = false

    package init(
        head: HTTPRequestHead, body: [UInt8], receiver: (any HTTPBodyReceiver)? = nil
    ) {
        self.head = head
        self.body = body
        self.receiver = receiver
    }

    package var method: HTTPMethod { head.method }
    package var headers: HTTPHeaders { head.headers }
}

extension UnsafeBufferPointer<UInt8> {
    /// Where the query of a target begins.
    var questionMark: Int? {
        guard let start = UnsafeRawPointer(baseAddress) else { return nil }
        return memchr(start, Int32(UInt8(ascii: "?")), count).map { UnsafeRawPointer($0) - start }
    }
}

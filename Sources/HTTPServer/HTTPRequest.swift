/// The head of a request. The handler uses it to decide how long the body may be.
///
/// This is a class, because many steps of a request keep the head, and a struct is slow to copy.
package final class HTTPRequestHead: Sendable {
    package let method: HTTPMethod
    package let headers: HTTPHeaders
    /// The client's numeric address. An IPv4 address that is mapped to IPv6 is given as IPv4.
    package let peerAddress: String
    /// The client's certificate, which a trusted authority has signed; nil if there is none.
    package let certificate: ClientCertificate?
    /// Whether the version is HTTP/1.0, and not HTTP/1.1.
    package let isVersion10: Bool
    /// The length of the body: 0 if there is none, nil if it is chunked.
    package let contentLength: Int?
    /// When the head was complete.
    package let receivedAt: ContinuousClock.Instant

    private let targetLength: Int
    /// The position of the question mark in the target; `targetLength` if there is none.
    private let pathLength: Int

    /// - Parameters:
    ///   - method: The method.
    ///   - targetLength: The length of the target. The block of `headers` begins with the target.
    ///   - headers: The header fields.
    ///   - peerAddress: The client's numeric address.
    ///   - contentLength: The length of the body; nil for a chunked one.
    ///   - certificate: The client's certificate.
    ///   - isVersion10: Whether the version is HTTP/1.0.
    package init(
        method: HTTPMethod, targetLength: Int, headers: HTTPHeaders, peerAddress: String,
        contentLength: Int?, certificate: ClientCertificate? = nil, isVersion10: Bool = false
    ) {
        self.method = method
        self.targetLength = targetLength
        let target = headers.bytes[..<targetLength]
        pathLength = target.firstIndex(of: UInt8(ascii: "?")) ?? targetLength
        self.headers = headers
        self.peerAddress = peerAddress
        self.contentLength = contentLength
        self.certificate = certificate
        self.isVersion10 = isVersion10
        receivedAt = .now
    }

    /// What counts as one address for limits: an IPv4 address, or the first 64 bits of an IPv6
    /// address, because one machine can often use all addresses that begin with them.
    package var peerNetwork: String { network(of: peerAddress) }

    /// The path exactly as the client sent it, still percent-encoded. It begins with a slash,
    /// except for the `*` of `OPTIONS *`. It contains only printable ASCII, and two hex digits
    /// after every `%`.
    package var rawPath: ArraySlice<UInt8> { headers.bytes[..<pathLength] }

    /// The path and the query, as the client sent them.
    package var rawTarget: ArraySlice<UInt8> { headers.bytes[..<targetLength] }

    /// The text after the first question mark, as the client sent it. Nil if there is no question
    /// mark.
    package var rawQuery: ArraySlice<UInt8>? {
        pathLength < targetLength ? headers.bytes[(pathLength + 1)..<targetLength] : nil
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

    package init(
        head: HTTPRequestHead, body: [UInt8], receiver: (any HTTPBodyReceiver)? = nil
    ) {
        self.head = head
        self.body = body
        self.receiver = receiver
    }

    @inlinable package var method: HTTPMethod { head.method }
    @inlinable package var headers: HTTPHeaders { head.headers }
}

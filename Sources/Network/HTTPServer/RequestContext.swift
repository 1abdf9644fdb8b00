internal import Synchronization

/// The head of a request without its method and target.
///
/// Most clients send the same fields with each request. Consecutive requests of a connection then
/// share one context, so that the fields are checked and copied once.
package final class RequestContext: Sendable {
    package let headers: HTTPHeaders
    /// The client's numeric address. An IPv4 address that is mapped to IPv6 is given as IPv4.
    package let peerAddress: String
    /// The client's Unix user, with `findsPeerUsers`; nil if it is not certain.
    package let peerUser: UInt32?
    /// The client's certificate, which a trusted authority has signed; nil if there is none.
    package let certificate: ClientCertificate?
    package let isVersion10: Bool
    /// The length of the body: 0 if there is none, nil if it is chunked.
    package let contentLength: Int?
    private let storedNote: Mutex<(any AnyObject & Sendable)?> = Mutex(nil)

    package init(
        headers: HTTPHeaders, peerAddress: String, contentLength: Int?,
        certificate: ClientCertificate? = nil, isVersion10: Bool = false, peerUser: UInt32? = nil
    ) {
        self.headers = headers
        self.peerAddress = peerAddress
        self.peerUser = peerUser
        self.contentLength = contentLength
        self.certificate = certificate
        self.isVersion10 = isVersion10
    }

    /// What the handler has concluded from this context, or from an earlier one of the connection that
    /// differs only in its header fields. The handler must check whether these differences matter.
    package var note: (any AnyObject & Sendable)? {
        get { storedNote.withLock { $0 } }
        set { storedNote.withLock { $0 = newValue } }
    }
}

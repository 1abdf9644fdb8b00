import Foundation

package typealias Answer = AviaryAnswer

/// Sends one request to one node. It follows no redirect, and repeats nothing. Its answer must have
/// all header fields: one without `Aviary-Node` counts as the page of a proxy. With TLS, it must
/// verify the node's certificate, because the client also asks the members that a node names.
public protocol AviaryTransport: Sendable {
    /// Ends early if the task is cancelled, or if the node is silent for longer than `patience`.
    func send(_ request: AviaryRequest, to endpoint: AviaryEndpoint, patience: Duration) async
        -> Result<AviaryAnswer, TransportFailure>
}

/// Why there is no answer.
public struct TransportFailure: Error {
    public enum Stage: Sendable {
        /// The node has not received the request.
        case connecting
        /// The node has not received the request, because a certificate was refused.
        case refusedCertificate
        /// The node may have received the request.
        case sent
        /// A part of a file has been read or written, so the request cannot be repeated.
        case transferring
    }

    public let stage: Stage
    public let reason: String
    /// A connection of an earlier request was closed. A new one to the same node may work.
    package var isOfOldConnection: Bool = false

    /// `reason` appears in error messages, after the address.
    public init(stage: Stage, reason: String) {
        self.stage = stage
        self.reason = reason
    }
}

public struct AviaryAnswer: Sendable {
    public var status: Int
    public var headers: [(name: String, value: String)]
    public var body: [UInt8]
    /// The body, if the request `streamsAnswer` and the body is large or open-ended. It is read only as
    /// fast as its pieces are taken. Dropping it closes the connection.
    package var stream: (any AsyncSequence<[UInt8], any Error> & Sendable)?
    /// The node that has answered.
    public internal(set) var endpoint: AviaryEndpoint?
    /// Whether an earlier copy of the request has had no clear answer, and may still take effect.
    package var followsLostCopy: Bool = false
    /// Whether the connection that has brought this answer is still open. Nil if the transport cannot tell.
    package var isConnectionOpen: (@Sendable () -> Bool)?
    /// When the attempt began that has got this answer.
    var sentAt: ContinuousClock.Instant = .now

    /// For a transport, which passes on all header fields.
    public init(status: Int = 0, headers: [(name: String, value: String)] = [], body: [UInt8] = [])
    {
        self.status = status
        self.headers = headers
        self.body = body
    }

    /// The first field of this name, in any case; nil if there is none.
    public func header(_ name: String) -> String? {
        headers.firstIndex { $0.name.isFieldName(name) }.map { headers[$0].value }
    }

    /// False for the page of a proxy or of another server. Such a page confirms nothing.
    package var isFromNode: Bool { header("Aviary-Node") != nil }

    /// Whether a node of another ensemble has refused the request.
    package var isFromStranger: Bool { status == 421 && header("Aviary-Ensemble") != nil }

    /// Whether plain HTTP has reached a node's port with TLS.
    var asksForTLS: Bool { status == 400 && body.starts(with: "This port has TLS.".utf8) }

    public var tag: String? { header("ETag") }

    static let tagOfMissing: String = #""0""#

    func requiredTag() throws(AviaryError) -> String {
        guard let tag else {
            throw AviaryError(.other, "a proxy has removed the ETag of the document")
        }
        return tag
    }

    /// The last transaction of the state that was read, or the transaction of a write.
    public var zxid: String? { header("Aviary-Zxid") }

    /// The JSON body as this type. Throws `other` if it does not fit.
    public func decoded<Value: Decodable>(as type: Value.Type = Value.self) throws(AviaryError)
        -> Value
    {
        do {
            return try JSONDecoder().decode(type, from: Data(body))
        } catch {
            throw AviaryError(.other, "the answer is no \(type): \(error)")
        }
    }
}

extension String {
    /// Whether two names of header fields are equal, apart from the case of their letters.
    package func isFieldName(_ other: String) -> Bool {
        utf8.count == other.utf8.count
            && (self == other || zip(utf8, other.utf8).allSatisfy { $0 | 0x20 == $1 | 0x20 })
    }
}

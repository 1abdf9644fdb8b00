import Basics

/// Proves that a request comes from a member, and that its answer comes from the member that was
/// asked. Both are signed with the ensemble's secret, which clients cannot read.
///
/// The header of a request is `<time>.<nonce>.<code>`. The code covers the receiver, the time, the
/// nonce and the target. So a request that was recorded is valid for nothing else, and `ReplayGuard`
/// refuses it the second time. The header of an answer is `<time>.<code>`. This code covers the
/// request's nonce, the time, the status and the body.
///
/// Times are milliseconds since 1970 on the receiver's clock. The sender learns that clock from the
/// answers, so members with wrong clocks can still talk to each other.
package struct PeerProof: Sendable {
    /// The name of the header field, in requests and in answers.
    package static let header: StaticString = "Aviary-Peer"

    package let time: Int64
    package let nonce: UInt128
    private let key: [UInt8]

    /// The proof for a new request.
    package init(time: Int64, key: [UInt8]) {
        self.time = time
        self.key = key
        nonce = .random(in: .min ... .max)
    }

    /// Reads the header of a request; nil if none of the keys has signed it.
    package init?(
        request header: some Collection<UInt8>, for target: some Collection<UInt8>,
        at receiver: PeerID, keys: [[UInt8]]
    ) {
        let parts = String(ascii: header)?.split(separator: ".") ?? []
        guard parts.count == 3, let time = Int64(parts[0]), let nonce = UInt128(parts[1], radix: 16)
        else { return nil }
        let found = keys.map { PeerProof(time: time, nonce: nonce, key: $0) }.first {
            isEqualInConstantTime(
                Array($0.requestHeader(for: target, at: receiver).utf8), Array(header))
        }
        guard let found else { return nil }
        self = found
    }

    private init(time: Int64, nonce: UInt128, key: [UInt8]) {
        self.time = time
        self.nonce = nonce
        self.key = key
    }

    /// The header of the request.
    package func requestHeader(for target: some Collection<UInt8>, at receiver: PeerID) -> String {
        let start = "\(time).\(String(nonce, radix: 16))"
        return "\(start).\(hmac("request \(start) \(receiver) ", target))"
    }

    /// The header of the answer.
    package func answerHeader(time: Int64, status: Int, body: [UInt8]) -> String {
        "\(time).\(hmac("answer \(nonce) \(time) \(status) ", Digest.sha256(body).bytes))"
    }

    /// Checks the header of an answer.
    ///
    /// - Returns: The time of the member that has answered; nil if the header is wrong.
    package func verifiedTime(ofAnswer header: String, status: Int, body: [UInt8]) -> Int64? {
        let digits = header.utf8.prefix { $0 != UInt8(ascii: ".") }
        guard let time = String(ascii: digits).flatMap({ Int64($0) }) else { return nil }
        let expected = answerHeader(time: time, status: status, body: body)
        return isEqualInConstantTime(Array(expected.utf8), Array(header.utf8)) ? time : nil
    }

    private func hmac(_ text: String, _ bytes: some Collection<UInt8>) -> String {
        Digest.hmac(of: Array("aviary peer \(text)".utf8) + bytes, key: key).hexadecimal
    }
}

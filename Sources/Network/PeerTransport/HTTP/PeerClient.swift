import Basics
package import Jute
import Synchronization
import TLS

/// Sends requests to the HTTP ports of other members, with the proof that they come from a member.
package final class PeerClient: Sendable {
    private let tls: MemberTLS?
    private let key: @Sendable () -> [UInt8]?
    private let connections: PeerConnections = PeerConnections()
    /// By how many milliseconds the clock of each member is ahead of this node's clock.
    private let clockOffsets = Mutex<[PeerID: Int64]>([:])

    /// - Parameters:
    ///   - tls: This member's certificate; nil if the members do not use TLS.
    ///   - key: Returns the ensemble's secret; nil if there is none yet.
    package init(tls: MemberTLS? = nil, key: @escaping @Sendable () -> [UInt8]? = { nil }) {
        self.tls = tls?.dialsWithTLS == true ? tls : nil
        self.key = key
    }

    /// Closes the connections that no request uses.
    package func close() { connections.close() }

    /// Sends a request.
    ///
    /// A member without the secret cannot sign its answer, for example after its disk was emptied.
    /// Its certificate is a proof too. An answer without either proof is `unproven`. If the members
    /// use TLS, such an answer is `useless`.
    package func ask(_ request: PeerRequest, of peer: PeerID, at url: String) async -> PeerAnswer {
        var request = request
        if let tls { request.tls = (tls.anyMember, TLSSession.memberName) }
        let hasCertificate = tls != nil && url.hasPrefix("https://")
        let offset = clockOffsets.withLock { $0[peer] ?? 0 }
        let proof = key().map { PeerProof(time: WallClock.now.milliseconds &+ offset, key: $0) }
        request.proof = proof?.requestHeader(for: request.target.utf8, at: peer)
        switch await connections.send(request, to: url) {
        case .failure(.outdated):
            // That connection is closed now. The new request needs a new proof.
            return await ask(request, of: peer, at: url)
        case .failure(let failure):
            return failure.answer
        case .success(let reply):
            let time = reply.proof.flatMap {
                proof?.verifiedTime(ofAnswer: $0, status: reply.status, body: reply.body)
            }
            if let time { clockOffsets.withLock { $0[peer] = time &- WallClock.now.milliseconds } }
            guard reply.status == 200 else { return .useless }
            if time != nil || hasCertificate { return .body(reply.body) }
            return tls == nil ? .unproven(reply.body) : .useless
        }
    }
}

/// The outcome of a request to another member.
package enum PeerAnswer: Equatable, Sendable {
    /// The body of an answer with status 200, which certainly comes from a member.
    case body([UInt8])
    /// Like `body`, but the sender of the answer is not checked.
    case unproven([UInt8])
    /// The answer cannot be used, for example because its status is not 200, or the address is
    /// invalid.
    case useless
    /// No process listens at the address, or the other side has closed the connection.
    case refused
    /// The member could not be reached, or did not answer in time.
    case silence
}

extension PeerRequest.Failure {
    fileprivate var answer: PeerAnswer {
        switch self {
        case .useless: .useless
        case .refused: .refused
        case .silence, .outdated: .silence
        }
    }
}

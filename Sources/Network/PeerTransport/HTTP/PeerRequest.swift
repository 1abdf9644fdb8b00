import TLS

/// One request to another member.
package struct PeerRequest: Sendable {
    package struct Reply: Sendable {
        package var status = 0
        /// The value of the header field `PeerProof.header`.
        var proof: String?
        package var body: [UInt8] = []
    }

    /// Why there is no reply; see `PeerAnswer`.
    package enum Failure: Error, Equatable {
        case useless, refused, silence
        /// A connection of an earlier request has failed. A member may close an idle connection at any
        /// time, so only a new one shows that it is gone.
        case outdated
    }

    typealias Outcome = Result<Reply, Failure>

    /// Path and query of the resource.
    package var target: String
    /// Proves that the request comes from a member; nil for a resource that everyone may read.
    var proof: String?
    /// The certificates and the server name for HTTPS. Nil skips the check of the server's
    /// certificate. This stops eavesdroppers, but not an attacker in the middle.
    var tls: (profile: TLSProfile, serverName: String)?
    /// How long to wait for the whole answer.
    package var timeout = Duration.seconds(1)
    /// If the body has more bytes than this, the answer counts as useless.
    package var maxBodyBytes = 256 << 10

    package init(_ target: String) {
        self.target = target
    }

    /// Sends the request on a connection of its own.
    ///
    /// - Parameter url: `http://host:port` or `https://host:port`. An IPv6 address has brackets.
    /// - Returns: The reply, or the reason why there is none.
    package func send(to url: String) async -> Result<Reply, Failure> {
        let connections = PeerConnections()
        defer { connections.close() }
        return await connections.send(self, to: url)
    }
}

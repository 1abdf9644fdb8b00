import Basics
package import Jute

extension Identity {
    /// The identity of a client that has sent `user:password`. Its id is
    /// `user:base64(sha1("user:password"))`.
    ///
    /// - Source: ZooKeeper's `DigestAuthenticationProvider`.
    package init(digestOf pair: [UInt8]) {
        let user = String(jute: pair.prefix { $0 != UInt8(ascii: ":") })
        self.init(scheme: "digest", id: "\(user):\(Base64.encode(Digest.sha1(pair).bytes))")
    }
}

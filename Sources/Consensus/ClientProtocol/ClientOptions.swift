package import Zab

/// The settings of ZooKeeper's client protocol.
package struct ClientOptions: Sendable {
    /// The bounds of a session's timeout.
    package var sessionTimeoutMs: ClosedRange<Int32> = 4_000...40_000
    /// After this time without a leader, clients may read if they accept old data
    /// (`readonlymode.enabled`). Nil if they may never.
    package var readOnlyAfterMs: Milliseconds?
    /// `jute.maxbuffer`.
    package var maxPacketBytes: Int = PacketInput.maxPacketBytes
    package var maxConnections = Int.max
    /// `maxClientCnxns`; nil for no limit.
    package var maxConnectionsPerAddress: Int? = 60
    /// If this many writes wait for their transactions, each connection sends only one at a time
    /// (`globalOutstandingLimit`).
    package var maxOutstandingWrites = 1_000
    /// The memory for the requests, replies and watches of all connections. If they need more, the
    /// connection that needs the most is closed.
    package var memoryBytes = 512 << 20
    /// The `digest` identity of the super user.
    package var superDigest: String?
    /// The passwords for SASL, by user; nil if SASL is not configured.
    package var saslPasswords: [[UInt8]: [UInt8]]?
    /// Begins a login with Kerberos; nil if it is not configured.
    package var kerberos: (@Sendable () -> any SASLExchange)?
    /// The SASL user to whom ACLs do not apply.
    package var saslSuperUser: String?
    /// If not empty, a client needs an identity with one of these schemes (`enforce.auth.schemes`).
    package var requiredSchemes: [String] = []

    package init() {}
}

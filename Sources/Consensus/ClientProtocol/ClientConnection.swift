package import Basics
import DequeModule
package import Jute
package import Zab

/// The state of one client's connection. Only `ClientService` changes it.
package final class ClientConnection {
    enum Stage {
        /// The handshake has not arrived yet.
        case greeting
        /// The handshake waits for the transaction with this cxid. Later packets wait too.
        case opening(Handshake, cxid: Int32)
        case open
        /// The client has asked to close its session. Later packets are ignored.
        case closing
        case closed
    }

    /// What is needed to answer a write, or to send it again.
    struct Write {
        let operation: Operation
        let identities: [Identity]

        /// The operations of a multi.
        var parts: [Operation] { if case .multi(let all) = operation { all } else { [] } }
    }

    /// A request that has no reply yet.
    struct Waiting {
        enum Reason {
            /// A write waits for the transaction with this cxid.
            case transaction(cxid: Int32, Write)
            /// A request waits for the writes before it. The identities are those that the
            /// connection had when the request came.
            case turn(LocalRequest, [Identity])
        }

        var xid: Int32
        var code: OperationCode
        var reason: Reason
        /// The size of a write, or the expected size of another request and its reply.
        var sizeBytes: Int
        var since: Milliseconds
    }

    /// Numbers increase, and are never used again.
    package let number: Int
    package let address: HostPort
    package let connectedAt: Milliseconds
    package internal(set) var session = SessionID.none
    package internal(set) var timeoutMs: Int32 = 0
    package internal(set) var identities: [Identity]
    /// Nil if only ACLs apply. A connection is closed if its rights change.
    package let rights: ClientRights?
    package internal(set) var watches: [ZnodePath: WatchModes] = [:]
    package internal(set) var statistics = PacketStatistics()
    /// The last request that has got its reply.
    package internal(set) var lastReply: (xid: Int32, code: OperationCode, zxid: Zxid, at: Int64)?

    /// Whether the socket of this closed connection must be closed at once. Otherwise its unsent
    /// bytes would keep much memory that the service no longer counts.
    package internal(set) var discardsOutput = false

    var stage = Stage.greeting
    var sasl: (any SASLExchange)?
    /// When the client was last heard, and when the session was last renewed.
    var heardAt: Milliseconds
    var renewedAt: Milliseconds?
    /// When the handshake was sent to the leader.
    var openedAt: Milliseconds = 0
    /// Not nil from the loss of a leader until the lost writes were sent again.
    var lostWriteBarrier: LostWriteBarrier?
    /// Whether another node has used the session since the handshake.
    var mayHaveMoved = false

    var input = PacketInput()
    /// Whether the client will send nothing more.
    var hasInputEnded = false
    /// The next request. It was read from `input`, but could not begin yet.
    var held: Request? {
        didSet { heldBytes = held?.memoryBytes ?? 0 }
    }
    /// Stored, because it takes long to compute, and each notification needs it.
    private var heldBytes = 0
    /// Requests without a reply, in order. The first one is always a write.
    var queue: Deque<Waiting> = []
    var queueBytes = 0
    /// The size of the largest write since the queue was last empty.
    var largestWrite = 0
    /// The largest number of requests in the queue since it was last empty.
    var longestQueue = 0
    /// A sync needs no confirmation if it ends at or before this position of `input`.
    var syncedThrough = 0
    var isSyncing = false

    var output = JuteWriter(reserving: 0)
    /// How many bytes the socket has not accepted yet.
    var unsentBytes = 0
    /// Whether the next turn waits until the socket has accepted earlier replies.
    var waitsForSocket = false
    /// How many pairs of an identity and an entry of an ACL were compared in this turn.
    var comparisons = 0
    var watchBytes = 0
    /// On how many paths a watch concerns the data.
    var dataWatchCount: Int = 0
    /// The last value of `memoryBytes` that was added to the service's total.
    var countedBytes = 0

    // Whether the connection is in the service's lists `ready`, `stalled` and `changed`.
    var isReady = false
    var isStalled = false
    var isChanged = false

    /// A connection reads no more requests if it has this many bytes of requests, or of replies.
    static let windowBytes = 256 << 10

    init(
        number: Int, address: HostPort, identities: [Identity], rights: ClientRights? = nil,
        now: Milliseconds
    ) {
        self.rights = rights
        self.number = number
        self.address = address
        self.identities = identities
        connectedAt = now
        heardAt = now
    }

    package var isClosed: Bool { if case .closed = stage { true } else { false } }

    /// Whether more bytes should be read from the socket.
    package var wantsInput: Bool { input.count < Self.windowBytes || !input.hasPacket }

    package var outstandingRequests: Int { queue.count + (held == nil ? 0 : 1) }

    var hasCapacityForReplies: Bool { output.bytes.count + unsentBytes < Self.windowBytes }

    /// Takes the bytes for the socket. While the socket is full, few bytes wait here for more,
    /// because each piece in the socket's queue needs about 200 bytes that are not counted.
    func takeOutput() -> [UInt8] {
        if unsentBytes > 0, output.bytes.count < 16 << 10, !isClosed { return [] }
        return exchange(&output, with: JuteWriter(reserving: 0)).bytes
    }

    var memoryBytes: Int {
        input.count + heldBytes + queueBytes + output.bytes.count + unsentBytes
            + watchBytes
    }
}

extension ClientConnection: Hashable {
    package static func == (one: ClientConnection, other: ClientConnection) -> Bool {
        one === other
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(number) }
}

/// The received bytes of a connection. Each packet begins with its length.
struct PacketInput {
    private var bytes: [UInt8] = []
    private var start = 0
    /// How many bytes were taken since the connection was opened.
    private(set) var position = 0

    /// ZooKeeper's default for `jute.maxbuffer`.
    static let maxPacketBytes = juteBufferBytes.lowerBound
    /// A longer packet is refused.
    var maxBytes = maxPacketBytes

    var count: Int { bytes.count - start }

    /// The next four bytes as a number; nil if there are fewer.
    var nextLength: Int? {
        count < 4 ? nil : Int(bytes.withUnsafeBytes { $0.loadBigEndian(UInt32.self, at: start) })
    }

    /// Whether `takePacket` would return a packet or throw.
    var hasPacket: Bool { nextLength.map { $0 > maxBytes || $0 <= count - 4 } ?? false }

    mutating func append(_ more: UnsafeRawBufferPointer) {
        bytes.append(contentsOf: more)
    }

    /// - Returns: Nil if the next packet is not complete.
    /// - Throws: If the packet is longer than `maxBytes`.
    mutating func takePacket(maxBytes: Int? = nil) throws(JuteError) -> JuteReader? {
        guard let length = nextLength else { return nil }
        guard length <= maxBytes ?? self.maxBytes else {
            throw .badLength(Int32(truncatingIfNeeded: length))
        }
        guard length <= count - 4 else { return nil }
        let packet = JuteReader(bytes, in: start + 4..<start + 4 + length)
        start += 4 + length
        position += 4 + length
        // A small rest must not keep a large buffer, because only the rest is counted.
        if start > count { (bytes, start) = (Array(bytes[start...]), 0) }
        return packet
    }
}

/// Counts packets, and the time from the beginning of a request to its reply.
package struct PacketStatistics: Sendable {
    package internal(set) var received = 0
    package internal(set) var sent = 0
    package private(set) var shortestMs: Milliseconds = 0
    package private(set) var longestMs: Milliseconds = 0
    package private(set) var latestMs: Milliseconds = 0
    package private(set) var totalMs: Milliseconds = 0
    package private(set) var replies: Int64 = 0

    package init() {}

    package var averageMs: Double { Double(totalMs * 10_000 / max(1, replies)) / 10_000 }

    mutating func recordReply(after duration: Milliseconds) {
        shortestMs = replies == 0 ? duration : min(shortestMs, duration)
        longestMs = max(longestMs, duration)
        latestMs = duration
        totalMs += duration
        replies += 1
        sent += 1
    }
}

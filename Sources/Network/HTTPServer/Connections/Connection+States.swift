// The parts of a connection's state that change independently of its `stage`.
extension Connection {
    /// What is known about the client's end of the connection. It never returns to an earlier case.
    enum Peer: Comparable {
        case open
        /// The client has closed the connection, or only its sending side.
        case finished
        /// Nothing can be sent to the client any more.
        case broken
    }

    /// For how long the connection has waited for `resume`.
    enum Suspension {
        case none
        /// No inspection has met it yet.
        case new
        /// It was suspended at the last inspection too.
        case seen
        /// It has waited for more than a second, and is no longer inspected. Exactly these
        /// connections are in the loop's list `settled`.
        case settled
    }

    /// What the answer must know about its request. It does not change while the request is in
    /// progress.
    struct RequestTraits {
        private(set) var isHead: Bool = false
        /// Whether the method is GET or HEAD. Such a request changes nothing.
        private(set) var isRead: Bool = false
        /// False for HEAD and for unknown methods: libmicrohttpd may send no body for CONNECT.
        private(set) var getsBody: Bool = false
        /// Whether the body comes in chunks.
        private(set) var isChunked: Bool = false
        private(set) var speaksVersion11: Bool = false

        init() {}

        init(_ head: HTTPRequestHead, isVersion11: Bool) {
            isHead = head.method == .head
            isRead = isHead || head.method == .get
            getsBody = !isHead && head.method != .other
            isChunked = head.contentLength == nil
            speaksVersion11 = isVersion11
        }
    }

    /// The answer that our code sends without libmicrohttpd. It counts only while `isOutside` is true.
    struct OutsideAnswer {
        var outbox: Outbox = Outbox()
        /// Whether `HangupPoller` calls `continueSending` when the socket is writable.
        var awaitsWritable: Bool = false
        /// How many bytes of a stream are still to be sent. Nil if its length is unknown.
        var bytesLeft: Int?
    }

    var isSuspended: Bool { suspension != .none }
}

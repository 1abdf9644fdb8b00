import Jute
import Zab

/// Identifies a request of this node, and the transaction that answers it. Two requests that wait
/// at the same time never have the same key.
struct RequestKey: Comparable, Hashable, Sendable {
    var session: SessionID
    var cxid: Int32

    static func < (one: Self, other: Self) -> Bool {
        (one.session, one.cxid) < (other.session, other.cxid)
    }
}

/// A write that waits for its transaction, or for a leader. It has one owner at a time, and is a
/// class only because it is slow to copy.
final class PendingWrite {
    let write: Write
    var caller: Caller
    var deadline: Milliseconds
    /// The last transaction in this node's log when the write came.
    let cameAfter: Zxid
    /// Whether the session was used at another node after the write was sent. If so, the write must
    /// not be sent again, even if the session is used here again: it could overwrite a newer write.
    var isOutdated = false
    var attempts = 0
    var compiled: RequestCompiler.Compiled?
    /// The size of the paths in `compiled`, if a small write has become a large request; otherwise
    /// 0.
    var expandedBytes = 0
    /// The epoch of the leader that may have proposed the write; nil if certainly no leader has
    /// proposed it.
    var sentIn: Epoch?
    /// Whether a leader's whole state was received after the write was sent. This state may contain
    /// the write, although this node has not seen its transaction.
    var mayBeHidden = false
    /// Whether the write was sent to a ZooKeeper leader on an earlier connection. Then perhaps its
    /// outcome will never be known.
    var mayBeLost = false
    /// Whether this node's tree certainly has every write that was acknowledged before this write
    /// came. Only then may this node refuse the write without asking the leader.
    var viewIsFresh = false
    var completion: Completion

    init(
        write: Write, caller: Caller = Caller(identities: []), deadline: Milliseconds = .max,
        cameAfter: Zxid = .zero, completion: Completion
    ) {
        self.write = write
        self.caller = caller
        self.deadline = deadline
        self.cameAfter = cameAfter
        self.completion = completion
    }

    /// What to do with the outcome.
    enum Completion {
        case client(WriteCompletion)
        /// An empty write under a Java leader. When it is committed, the linearizable reads are
        /// confirmed. The token identifies their round.
        case barrier(ReadToken)
        /// An empty write on a new connection to the same leader. The keys belong to requests that
        /// were sent on the earlier connection. When the empty write is answered, the leader has
        /// read everything from the earlier connection. So if one of these requests still has no
        /// answer, it never reached the leader.
        case reconnection([RequestKey])
        /// Deletes old records of idempotency keys.
        case sweep
        /// A write of the node itself. The node needs no answer, because it sees the transaction
        /// when it is applied.
        case node
    }
}

/// Creates the cxids of this node's requests. Their highest byte is the id of the node, so two
/// nodes never use the same cxid under the same session. The counter begins at a random number. So
/// the cxids also differ from those of this node's previous process, whose requests may still be on
/// their way.
struct RequestNumbers: Sendable {
    private let node: Int32
    private var counter: Int32

    init(node: PeerID, after first: Int32) {
        self.node = Int32(truncatingIfNeeded: node) << 24
        counter = first
    }

    /// Whether this node, or its previous process, has created this number.
    func isOwn(_ number: Int32) -> Bool { number & ~0xFF_FFFF == node }

    mutating func next() -> Int32 {
        counter = (counter + 1) & 0xFF_FFFF
        return node | counter
    }
}

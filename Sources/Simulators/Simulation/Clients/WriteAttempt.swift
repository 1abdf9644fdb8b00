import Jute
import Replica

/// One write, as the client intended it. The written data are the number of the attempt, so each
/// value shows which write it comes from.
struct WriteAttempt {
    /// A condition for a znode at the moment of the write.
    enum Requirement {
        case missing
        case present
        case mzxid(Zxid)

        func holds(of znode: ReferenceTree.Znode?) -> Bool {
            switch self {
            case .missing: znode == nil
            case .present: znode != nil
            case .mzxid(let zxid): znode?.mzxid == zxid
            }
        }
    }

    /// The session of a write, and the process that received the write. If a session sends writes
    /// to different processes, the writes must take effect in the order in which they were sent.
    /// Writes to the same process are concurrent, so they may take effect in any order.
    struct Source: Hashable {
        var session: SessionID
        var node: PeerID
        var life: Int
    }

    var number: Int
    /// Nil if the client writes without a session.
    var source: Source?
    /// The highest transaction that any client knew of when the write began.
    var floor: Zxid
    var requirements: [(path: ZnodePath, requirement: Requirement)] = []
    var written: [ZnodePath] = []
    var deleted: [ZnodePath] = []

    var data: [UInt8] { Array("\(number)".utf8) }
}

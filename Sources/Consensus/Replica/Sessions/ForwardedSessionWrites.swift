import Jute
import Zab

/// The last write that each session has sent through another node. Uncommitted writes count too:
/// perhaps they are committed, and this node does not know it yet.
struct ForwardedSessionWrites {
    /// Only the history in memory is searched. It begins after this zxid.
    private let knownFrom: Zxid
    private var last: [SessionID: Zxid] = [:]

    /// Searches as far back as these writes need.
    init(since writes: [PendingWrite], in log: RecentLog, own numbers: RequestNumbers) {
        knownFrom = log.floor
        guard let oldest = writes.filter({ $0.caller.session != nil }).map(\.cameAfter).min() else {
            return
        }
        for proposal in log.logged(after: oldest) {
            var reader = JuteReader(proposal.payload)
            do throws(JuteError) {
                let header = try TxnHeader(from: &reader)
                if header.type != .createSession, !numbers.isOwn(header.cxid) {
                    last[header.session] = header.zxid
                }
            } catch {
                // An unreadable transaction is never applied, so it does not count.
            }
        }
    }

    /// A write that had to wait is refused if its client has disconnected, or if its session may
    /// have written through another node meanwhile. In both cases, it could overwrite a newer write.
    func refusal(of write: PendingWrite) -> WriteOutcome? {
        if write.caller.hasLeft() { return .unavailable(.abandoned) }
        guard let session = write.caller.session else { return nil }
        // The part of the history that would show such a write is no longer in memory.
        if write.cameAfter < knownFrom { return .unavailable(.busy) }
        return last[session] ?? .zero > write.cameAfter ? .refused(.init(.sessionMoved)) : nil
    }
}

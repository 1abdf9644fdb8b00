package import Jute
import Node

/// A position in the history of an ensemble. It is within a transaction (after some of its events)
/// or at the end of a transaction. Clients can use a cursor on every node, and do not have to
/// understand its text.
///
/// The text is `<zxid>.<position>.<history>`. The zxid has 16 hex digits, the position has 1 to 9
/// decimal digits, and the history's name has 8 hex digits. The position `z` means the end of the
/// transaction.
package struct EventCursor: Equatable, Sendable {
    package var zxid: Zxid
    /// How many events of the transaction `zxid` are before the cursor, including events that a
    /// filter leaves out. Nil if the cursor is at the end of the transaction.
    package var position: Int32?
    /// The name of the ensemble's history. 0 if the history has no name, or if the client gave only
    /// a zxid.
    package var history: UInt32

    package init(_ zxid: Zxid, position: Int32? = nil, history: UInt32) {
        self.zxid = zxid
        self.position = position
        self.history = history
    }

    /// Parses a cursor or a zxid. A zxid means the end of its transaction.
    package init?(parsing text: some StringProtocol) {
        if let zxid = Zxid(parsing: text) {
            self.init(zxid, history: 0)
            return
        }
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, parts[0].utf8.count == 16, let zxid = Zxid(parsing: parts[0]),
            parts[2].utf8.count == 8, let history = UInt32(parts[2], radix: 16)
        else { return nil }
        if parts[1] == "z" {
            self.init(zxid, history: history)
        } else {
            guard (1...9).contains(parts[1].utf8.count), let position = Int32(parts[1]),
                position >= 0, "\(position)" == parts[1]
            else { return nil }
            self.init(zxid, position: position, history: history)
        }
    }

    package var text: String {
        let digits = String(history, radix: 16)
        let name = String(repeating: "0", count: 8 - digits.count) + digits
        return "\(zxid).\(position.map { "\($0)" } ?? "z").\(name)"
    }

    /// The last transaction whose events are all before the cursor.
    var after: Zxid { position == nil ? zxid : zxid.previous }

    /// Moves the cursor forward to the end of a transaction. Call this only if the client needs
    /// none of the events in between.
    mutating func advance(through zxid: Zxid) {
        guard zxid > self.zxid else { return }
        self.zxid = zxid
        position = nil
    }

    /// Moves the cursor forward over transactions that have changed nothing for a waiting client.
    /// The signal tells which transactions these are.
    mutating func advance(after signal: WaitService.Signal) {
        switch signal {
        case .changed(let zxid): advance(through: zxid.previous)
        case .deadline(let quiet?): advance(through: quiet)
        case .anything, .deadline(nil): break
        }
    }
}

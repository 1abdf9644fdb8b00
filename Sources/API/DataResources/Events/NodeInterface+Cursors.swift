import APITypes
import Jute
import Node
import Replica
import ZnodeTree

extension NodeInterface {
    /// The cursor at the end of a transaction.
    func cursor(_ zxid: Zxid) -> EventCursor { EventCursor(zxid, history: historyName) }

    /// The name of the ensemble's history in cursors; 0 while the history has no name.
    var historyName: UInt32 {
        served.lineage.map { UInt32($0.history >> 32) } ?? 0
    }

    /// Checks that a cursor belongs to the history of this ensemble. The check compares two names
    /// of histories: `cursor.history` and `historyName`. If one of them is 0 (unknown), the cursor
    /// is accepted.
    ///
    /// - Throws: `cursor-diverged` for a cursor with the name of another history.
    func checkHistory(of cursor: EventCursor) throws(Problem) {
        guard cursor.history == 0 || historyName == 0 || cursor.history == historyName else {
            throw Problem(.cursorDiverged)
        }
    }
}

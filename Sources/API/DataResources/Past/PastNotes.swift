import Edits
import History
import JSON
import Jute
import ZnodeTree

extension HistoryReader {
    /// A folder's note at an earlier moment; nil if its value is forgotten.
    func note(of folder: ZnodePath, at moment: PastReads.PastMoment) throws(HistoryGone)
        -> DocumentNote?
    {
        let present = moment.present.find(folder)
        var value = moment.present.value(at: folder)
        let hasChanged = present.map { moment.present.stat(of: $0).mzxid > moment.zxid } ?? true
        if hasChanged, !folder.isAtOrBelow(SystemPath.zookeeper) {
            do {
                value =
                    try znode(folder, at: moment.zxid, current: nil, now: moment.now)?.data ?? []
            } catch  where error == .forgotten {
                return nil
            }
        }
        return DocumentNote(value) ?? DocumentNote()
    }

    /// The notes that a transaction has left above its znodes. A folder that was written since takes a
    /// search of the history, so at most 32 of these are included. The other folders are included
    /// because they can still be written before an undo is applied.
    func notes(around changes: [Change], at moment: PastReads.PastMoment) throws(HistoryGone)
        -> [ZnodePath: DocumentNote]
    {
        let folders = Set(changes.compactMap(\.path.parent)).filter {
            moment.present.find($0) != nil
        }
        let written = folders.filter { moment.present.stat(of: $0)?.mzxid ?? .zero > moment.zxid }
        var notes: [ZnodePath: DocumentNote] = [:]
        for folder in folders.subtracting(written.sorted().dropFirst(32)) {
            notes[folder] = try note(of: folder, at: moment)
        }
        return notes
    }
}

import Edits
import History
import JSON
import Jute

extension SubtreeRootEntry {
    init(_ path: ZnodePath, at moment: PastReads.PastMoment, _ reader: HistoryReader)
        throws(HistoryGone)
    {
        if let folder = path.parent, let note = try reader.note(of: folder, at: moment) {
            self.init(note[Array(path.name)])
        } else {
            self.init()
        }
    }
}

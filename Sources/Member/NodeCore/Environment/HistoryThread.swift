package import History
package import Jute
package import Storage
package import ZnodeTree

/// The thread that writes the history, real or simulated. `ChangeHistory` describes the methods.
package protocol HistoryThread: AnyObject, Sendable {
    var backlog: ChangeHistory.Backlog { get }
    var isFull: Bool { get }
    var floor: Zxid { get }
    var last: Zxid { get }
    func applied(_ result: TxnResult)
    func restart(at zxid: Zxid, wasWrong: Bool)
    func sync(through zxid: Zxid)
    func purge(now: Duration)
    func freeSpace(for bytes: Int, spare: Int, now: Duration) -> Bool
    func reclaimableBytes(keeping kept: Int) throws(StorageError) -> Int
    func shorten(by bytes: Int, now: Duration) throws(StorageError) -> Bool
    func close()
}

extension ChangeHistory: HistoryThread {}

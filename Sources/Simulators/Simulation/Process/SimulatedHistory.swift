import History
import Jute
import NodeCore
import ZnodeTree

/// The history of most runs. It keeps nothing, which is faster, but it can fall behind.
final class SimulatedHistory: HistoryThread, @unchecked Sendable {
    private unowned let environment: NodeSimulation
    private(set) var last = Zxid.zero
    var behindUntil: Int64 = 0

    init(in environment: NodeSimulation) { self.environment = environment }

    var backlog: ChangeHistory.Backlog { environment.now < behindUntil ? .nearlyLost : .small }
    var isFull: Bool { false }
    var floor: Zxid { last }

    func applied(_ result: TxnResult) { last = result.zxid }
    func restart(at zxid: Zxid, wasWrong: Bool) { last = zxid }
    func sync(through zxid: Zxid) {}
    func purge(now: Duration) {}
    func freeSpace(for bytes: Int, spare: Int, now: Duration) -> Bool { false }
    func reclaimableBytes(keeping kept: Int) -> Int { 0 }
    func shorten(by bytes: Int, now: Duration) -> Bool { false }
    func close() {}
}

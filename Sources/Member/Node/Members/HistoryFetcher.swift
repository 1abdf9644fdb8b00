import History
import Jute
import PeerTransport
import Synchronization

/// Drives `HistoryFetch`: asks other members over HTTP for the history that this node lacks.
final class HistoryFetcher: Sendable {
    /// The largest answer in bytes. A member ends a piece after 1 MiB, but the last record of the
    /// piece can be much longer.
    private static let maxPieceBytes: Int = 300 << 20

    private let history: ChangeHistory
    private let client: PeerClient
    private let fetch: Mutex<HistoryFetch> = Mutex(HistoryFetch())

    init(_ history: ChangeHistory, client: PeerClient) {
        self.history = history
        self.client = client
    }

    var status: HistoryFetch { fetch.withLock { $0 } }

    func noteLostSource() {
        fetch.withLock { $0.noteLostSource(lacksSpace: history.lacksSpace, now: history.now) }
    }

    /// Makes one attempt, if one is due.
    func tick(_ sources: [(member: HistoryFetch.Source, url: String)]) async {
        let hole = await awaitCompletion(orIfDropped: nil, history.findHole)
        var next: HistoryFetch.Input? = .tick(hole, sources.map(\.member))
        while let input = next {
            let (lacksSpace, now) = (history.lacksSpace, history.now)
            switch fetch.withLock({ $0.step(input, lacksSpace: lacksSpace, now: now) }) {
            case .rest: next = nil
            case .ask(let id, let place, let through):
                let url = sources.first { $0.member.id == id }?.url
                next = .received(await piece(after: place, through: through, of: id, at: url))
            case .perform(let step):
                next = await withCheckedContinuation { result in
                    history.perform(step) { result.resume(returning: $0) }
                }
            }
        }
    }

    private func piece(after place: HistoryPosition, through: Zxid, of id: PeerID, at url: String?)
        async -> [UInt8]?
    {
        let rest = place.remaining == 0 ? "" : "&remaining=\(place.remaining)"
        var request = PeerRequest("/v1/peer/history?after=\(place.zxid)&through=\(through)\(rest)")
        request.timeout = .seconds(30)
        request.maxBodyBytes = Self.maxPieceBytes
        guard let url, !Task.isCancelled,
            case .body(let piece) = await client.ask(request, of: id, at: url)
        else { return nil }
        return piece
    }
}

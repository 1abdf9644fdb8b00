import APITypes
import History
import Jute
import Pipeline
import Routes

extension PastReads {
    /// Checks a request for an earlier state, and answers it with `answerFromHistory`.
    ///
    /// - Throws: `bad-parameter` for parameters and paths that cannot be combined with `at`.
    func readPast<Answer: Sendable>(
        _ path: ZnodePath, scope: HistoryFilter.Scope = .subtree, at point: HistoryPoint,
        _ call: Call,
        past: @escaping @Sendable (HistoryReader, PastMoment) throws(HistoryGone) -> Answer,
        answer: @escaping @Sendable (Answer) throws(Problem) -> Reply
    ) throws(Problem) -> Reply {
        guard call.wait == nil, !call.query.contains("until") else {
            throw Problem(.badParameter, "at cannot be combined with wait or until.")
        }
        guard !path.isAtOrBelow(SystemPath.zookeeper) else {
            throw Problem(
                .badParameter,
                "at does not work below /zookeeper, which servers change without transactions.",
                path: path)
        }
        // An earlier state never changes. `answerFromHistory` asks a quorum if this node may lack it.
        return try freshness.whenFresh(call, usual: .local, isShort: { true }) {
            self.answerFromHistory(
                to: point, of: HistoryFilter(path, scope), call, past: past, answer: answer)
        }
    }
}

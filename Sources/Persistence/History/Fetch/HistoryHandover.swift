package import Jute

/// Decides how long a replaced member stays, so that the new member can fetch its history.
///
/// - Source: docs/internals/members.md, "Replacing a member".
package struct HistoryHandover: Sendable {
    /// What the new member knows about a member that it replaces.
    package enum Replaced: Equatable, Sendable {
        /// Where its history began at its last report, however old that report is.
        case reported(floor: Zxid)
        /// It has not answered yet, but it may run.
        case unheard
        /// It has never answered, and is known to have failed.
        case failed

        /// Where its history may begin; nil if no history can be expected from it.
        fileprivate var floor: Zxid? {
            switch self {
            case .reported(let floor): floor
            case .unheard: .zero
            case .failed: nil
            }
        }
    }

    package struct Situation: Sendable {
        let replaced: [Replaced]
        /// Where the history begins on each running member that stays, including the new one.
        let stayingFloors: [Zxid]
        /// Whether the new member lacks history that it would store.
        let wantsHistory: Bool
        /// How much the new member has fetched since its start, in all attempts.
        let fetchedBytes: Int

        package init(
            replaced: [Replaced], stayingFloors: [Zxid], wantsHistory: Bool, fetchedBytes: Int
        ) {
            self.replaced = replaced
            self.stayingFloors = stayingFloors
            self.wantsHistory = wantsHistory
            self.fetchedBytes = fetchedBytes
        }
    }

    package enum Verdict: Equatable, Sendable {
        case keep
        case remove
        /// The member is removed, although it has history that no other member has.
        case giveUp
    }

    /// How long the fetch may make no progress.
    package static let timeout: Duration = .seconds(30)

    private var lastProgress: (bytes: Int, at: Duration)?

    package init() {}

    /// - Parameters:
    ///   - situation: What the new member knows.
    ///   - hasVoteMoved: Whether the new member has its final role. The timeout runs only from then on.
    ///   - now: The time on the history's clock.
    /// - Returns: What happens to the replaced members.
    package mutating func decide(
        _ situation: Situation, hasVoteMoved: Bool, now: Duration
    ) -> Verdict {
        guard situation.wantsHistory, let floor = situation.replaced.compactMap(\.floor).min(),
            situation.stayingFloors.allSatisfy({ floor < $0 })
        else {
            lastProgress = nil
            return .remove
        }
        guard hasVoteMoved, let last = lastProgress, last.bytes == situation.fetchedBytes else {
            lastProgress = hasVoteMoved ? (situation.fetchedBytes, now) : nil
            return .keep
        }
        return now - last.at < Self.timeout ? .keep : .giveUp
    }
}

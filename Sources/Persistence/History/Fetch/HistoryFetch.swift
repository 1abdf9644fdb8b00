package import Jute

/// Decides each step of closing a hole in the history with pieces from another member.
///
/// Its driver gives it a `tick` every second, performs each action, and passes the result back, until
/// the action is `rest`.
///
/// - Source: docs/internals/history.md, "Holes".
package struct HistoryFetch: Sendable {
    /// A member that can be reached.
    package struct Source: Equatable, Sendable {
        package let id: PeerID
        /// Its history has the transactions after `floor`, up to `last`.
        package let floor: Zxid
        package let last: Zxid

        package init(id: PeerID, floor: Zxid, last: Zxid) {
            self.id = id
            self.floor = floor
            self.last = last
        }
    }

    package enum Input: Equatable, Sendable {
        case tick(ChangeHistory.Hole?, [Source])
        /// The answer to `ask`; nil if there is none.
        case received([UInt8]?)
        /// Nil if the transactions could not be compared.
        case compared(isSame: Bool?)
        /// Where the piece ends; nil if it cannot be used.
        case stored(HistoryPosition?)
        /// Whether the pieces are part of the history now. A smaller hole may remain.
        case finished(isAdopted: Bool)
    }

    package enum Action: Equatable, Sendable {
        /// Nothing happens until the next tick.
        case rest
        /// Get the piece that `ChangeHistory.export` makes at this member.
        case ask(PeerID, after: HistoryPosition, through: Zxid)
        /// Call `ChangeHistory.perform`.
        case perform(FileStep)
    }

    /// A step that needs the files. Its hole is the one with which the attempt began.
    package enum FileStep: Equatable, Sendable {
        /// Compares the last transaction before the hole with the source's. If they differ, removes
        /// the history before the hole.
        case compare(ChangeHistory.Hole, with: [UInt8])
        case store(ChangeHistory.Hole, piece: [UInt8], after: HistoryPosition)
        /// Adds the stored pieces to the history if they reach the end of the hole. Otherwise removes
        /// them.
        case finish(ChangeHistory.Hole, isComplete: Bool)
    }

    /// Why a member has got less history than another member had.
    package enum Shortfall: String, Sendable {
        /// Its disk or its retention is too small.
        case noRoom = "no-room"
        /// The member that it has replaced did not send it.
        case stalled
    }

    private struct Attempt {
        let hole: ChangeHistory.Hole
        let source: Source
        /// Where the next piece begins.
        var place: HistoryPosition
        var storedBytes: Int = 0

        /// The source can confirm the last transaction before the hole only if it still has it.
        var canConfirm: Bool { hole.lastBefore.map { source.floor < $0.zxid } ?? true }
    }

    private enum State {
        case resting
        case confirming(Attempt)
        case fetching(Attempt)
        case storing(Attempt, pieceBytes: Int)
        case finishing(Attempt)
    }

    private static let maxPause: Duration = .seconds(60)
    /// An attempt may transfer nearly all of the history before it finds that there is no room.
    private static let pauseWithoutRoom: Duration = .seconds(3_600)
    /// How long a shortfall is reported. Nothing can mend it, so its notice must end by itself.
    private static let shortfallTime: Duration = .seconds(3_600)

    private var state: State = .resting
    /// The pause after the last attempt.
    private var pause: (length: Duration, end: Duration) = (.zero, .zero)
    private var lastShortfall: (kind: Shortfall, at: Duration)?
    /// The bytes of all attempts.
    package private(set) var totalBytes: Int = 0

    package init() {}

    /// The source of the present attempt, and how much has arrived from it; nil between attempts.
    package var progress: (source: PeerID, bytes: Int)? {
        switch state {
        case .resting: nil
        case .confirming(let attempt), .fetching(let attempt), .storing(let attempt, _),
            .finishing(let attempt):
            (attempt.source.id, attempt.storedBytes)
        }
    }

    package func shortfall(now: Duration) -> Shortfall? {
        lastShortfall.flatMap { now - $0.at < Self.shortfallTime ? $0.kind : nil }
    }

    /// Called when a replaced member was removed before its history had arrived.
    package mutating func noteLostSource(lacksSpace: Bool, now: Duration) {
        lastShortfall = (lacksSpace ? .noRoom : .stalled, now)
    }

    /// - Parameters:
    ///   - input: A tick, or the result of the last action.
    ///   - lacksSpace: The present value of `ChangeHistory.lacksSpace`.
    ///   - now: The time on the history's clock.
    /// - Returns: What to do next.
    package mutating func step(_ input: Input, lacksSpace: Bool, now: Duration) -> Action {
        switch (state, input) {
        case (.resting, .tick(let hole, let sources)):
            guard let hole, now >= pause.end else { return .rest }
            return begin(hole, among: sources)
        case (.confirming(let attempt), .received(let piece?)):
            return .perform(.compare(attempt.hole, with: piece))
        case (.confirming(let attempt), .compared(isSame: true?)):
            return fetchNext(attempt)
        case (.confirming, .compared(isSame: false?)):
            // The hole is larger now. The next attempt fetches all of it.
            return end(hasFailed: false, lacksSpace: lacksSpace, now: now)
        case (.confirming, .received(nil)), (.confirming, .compared(isSame: nil)):
            return end(hasFailed: true, lacksSpace: lacksSpace, now: now)
        case (.fetching(let attempt), .received(let piece?)):
            state = .storing(attempt, pieceBytes: piece.count)
            return .perform(.store(attempt.hole, piece: piece, after: attempt.place))
        case (.storing(var attempt, let bytes), .stored(let place?)):
            attempt.place = place
            attempt.storedBytes += bytes
            totalBytes += bytes
            return fetchNext(attempt)
        case (.fetching(let attempt), .received(nil)), (.storing(let attempt, _), .stored(nil)):
            return finish(attempt)
        case (.finishing(let attempt), .finished(let isAdopted)):
            return end(
                hasFailed: !isAdopted || !attempt.canConfirm, lacksSpace: lacksSpace, now: now)
        case (.resting, _), (.confirming, _), (.fetching, _), (.storing, _), (.finishing, _):
            preconditionFailure("each action is followed by its own result")
        }
    }

    /// Chooses the member whose history begins earliest.
    private mutating func begin(_ hole: ChangeHistory.Hole, among sources: [Source]) -> Action {
        let useful = sources.filter { $0.floor < hole.through && hole.through <= $0.last }
        guard let source = useful.min(by: { ($0.floor, $0.id) < ($1.floor, $1.id) }) else {
            return .rest
        }
        let start = HistoryPosition(zxid: max(source.floor, hole.after ?? source.floor))
        let attempt = Attempt(hole: hole, source: source, place: start)
        guard let last = hole.lastBefore?.zxid, attempt.canConfirm else {
            return fetchNext(attempt)
        }
        state = .confirming(attempt)
        return .ask(source.id, after: HistoryPosition(zxid: last.previous), through: last)
    }

    private mutating func fetchNext(_ attempt: Attempt) -> Action {
        guard attempt.place.zxid < attempt.hole.through else { return finish(attempt) }
        state = .fetching(attempt)
        return .ask(attempt.source.id, after: attempt.place, through: attempt.hole.through)
    }

    private mutating func finish(_ attempt: Attempt) -> Action {
        state = .finishing(attempt)
        return .perform(
            .finish(attempt.hole, isComplete: attempt.place.zxid == attempt.hole.through))
    }

    /// Each further failure doubles the pause.
    private mutating func end(hasFailed: Bool, lacksSpace: Bool, now: Duration) -> Action {
        state = .resting
        if lacksSpace || !hasFailed { lastShortfall = lacksSpace ? (.noRoom, now) : nil }
        let length: Duration =
            switch (hasFailed, lacksSpace) {
            case (false, _): .zero
            case (true, false): min(Self.maxPause, max(.seconds(1), pause.length * 2))
            case (true, true): Self.pauseWithoutRoom
            }
        pause = (length, now + length)
        return .rest
    }
}

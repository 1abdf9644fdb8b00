package import Jute

/// Finds the states that a time can mean. It gets the transactions of the history in their order, with
/// the times that their leaders' clocks have given them. All times are milliseconds since 1970.
///
/// With right clocks, the result is one state. A wrong clock can leave several.
///
/// - Source: docs/internals/history.md, "Times".
package struct TimeSearch {
    private enum Side { case before, after, unknown }

    /// Two leaders' clocks may differ by this much without a contradiction.
    private static let tolerance: Int64 = 10_000
    /// A time that is further ahead of the reader's clock is wrong.
    private static let maxAhead: Int64 = 60_000
    /// A time that is further before the history's first time is wrong.
    private static let maxBehind: Int64 = 86_400_000

    private let wanted: Int64
    private let now: Int64
    /// The first time that is not in the future.
    private var firstTime: Int64?
    /// The latest time up to `wanted`.
    private var lastEarlierTime: Int64?
    /// The time of the first transaction after `wanted`.
    private var firstLaterTime: Int64?
    /// The end of a skipped file, while no later time has confirmed it. A slow clock may have dated
    /// its last transactions, so the caller must then search again, and read that file.
    private(set) var unconfirmedFile: Zxid?
    /// The state at the wanted time is one of these.
    package private(set) var states: ClosedRange<Zxid>

    package init(for wanted: Int64, now: Int64, from floor: Zxid) {
        self.wanted = wanted
        // The reader's own clock may be the wrong one.
        self.now = max(now, min(wanted, .max - Self.maxAhead))
        states = floor...floor
    }

    package mutating func add(_ zxid: Zxid, at time: Int64) {
        assert(zxid >= states.upperBound, "transactions come in their order")
        switch (side(of: time), firstLaterTime) {
        case (.before, nil) where wanted < now && isStepBack(time):
            // A slow clock may have dated a later transaction.
            states = states.lowerBound...zxid
        case (.before, nil):
            states = zxid...zxid
            unconfirmedFile = nil
            lastEarlierTime = max(time, lastEarlierTime ?? time)
        case (.after, nil): firstLaterTime = time
        case (.unknown, nil): states = states.lowerBound...zxid
        case (.before, let later?) where time < later &- Self.tolerance:
            states = states.lowerBound...zxid
        case (_, _?): break
        }
        if firstTime == nil, side(of: time) != .unknown { firstTime = time }
    }

    /// Passes transactions that have changed nothing.
    mutating func skip(through zxid: Zxid) {
        guard firstLaterTime == nil, states.lowerBound == states.upperBound else { return }
        states = zxid...zxid
    }

    /// Passes a whole file, if its bounds say enough. Otherwise the caller must add each transaction.
    mutating func skip(_ file: FileTimes, through zxid: Zxid) -> Bool {
        if firstLaterTime != nil { return file.earliest ?? file.latest > wanted }
        let earliest = max(min(0, file.latest), file.earliest ?? file.latest)
        let isAllBefore = file.latest <= wanted
        let isAllInFuture = file.earliest ?? .min > now + Self.maxAhead
        guard isAllBefore || isAllInFuture else { return false }
        add(zxid, at: earliest)
        add(zxid, at: file.latest)
        if isAllBefore, states.lowerBound == zxid { unconfirmedFile = zxid }
        return true
    }

    private func isStepBack(_ time: Int64) -> Bool {
        lastEarlierTime.map { time < $0 &- Self.tolerance } ?? false
    }

    /// A history can also begin under a fast clock. So this counts only against a later transaction.
    private func isBeforeHistory(_ time: Int64) -> Bool {
        guard let firstTime, let firstLaterTime, firstTime < firstLaterTime else { return false }
        return time < firstTime &- Self.maxBehind
    }

    private func side(of time: Int64) -> Side {
        let isWrong = time > now + Self.maxAhead || isBeforeHistory(time)
        if isWrong { return .unknown }
        return time <= wanted ? .before : .after
    }
}

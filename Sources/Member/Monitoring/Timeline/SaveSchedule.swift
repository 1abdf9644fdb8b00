/// When a node writes its timeline to the disk: soon after something has happened, and otherwise rarely.
package struct SaveSchedule: Sendable {
    /// The pause between two writes if nothing happens.
    static let idleMs: Int64 = 60_000
    /// The shortest pause. Each write replaces the whole file.
    private static let busyMs: Int64 = 5_000

    private var last: (time: Duration, version: Int)?

    package init() {}

    /// Whether to write now. A failed write counts too, so that a full disk is not tried all the time.
    ///
    /// - Parameters:
    ///   - version: `Timeline.version`.
    ///   - now: A clock that never jumps.
    /// - Returns: True if the caller must write.
    package mutating func takeTurn(version: Int, now: Duration) -> Bool {
        if let last,
            now - last.time < .milliseconds(version == last.version ? Self.idleMs : Self.busyMs)
        {
            return false
        }
        last = (now, version)
        return true
    }
}

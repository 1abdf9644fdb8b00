/// Decides which lines of the members' logs the user sees, and when. The greeting comes first, and a
/// healthy start shows nothing else. A start that fails or hangs shows everything.
struct StartLog {
    /// Nil once lines are shown at once.
    private var held: [(member: Int, text: String)]? = []

    /// Returns the lines to show now.
    mutating func add(_ text: String, of member: Int) -> [String] {
        guard held != nil else { return [Self.labelled(text, member: member)] }
        held?.append((member, text))
        return []
    }

    /// Returns the greeting, and the held lines that need attention.
    mutating func greet(_ greeting: String) -> [String] {
        held?.removeAll { Self.isRoutine($0.text) }
        return [greeting] + release()
    }

    /// Returns all held lines.
    mutating func release() -> [String] {
        (held.take() ?? []).map { Self.labelled($0.text, member: $0.member) }
    }

    private static func labelled(_ text: String, member: Int) -> String { "[\(member)] \(text)" }

    /// A line of the log begins with the time and the level; see `OutputLogHandler`.
    private static func isRoutine(_ text: String) -> Bool {
        text.prefixMatch(of: /[\d:.]+ (info|notice)\s/) != nil
    }
}

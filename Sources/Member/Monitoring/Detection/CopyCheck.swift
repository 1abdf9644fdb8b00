package import Jute

/// Tells a node whether another process runs under its number, as after its machine was cloned. The
/// other members know: they poll the member's address, and report which process has answered.
///
/// - Source: docs/internals/failure-detection.md, "Copies of a member".
package struct CopyCheck: Sendable {
    /// What one member reports about this node's number.
    package struct Sighting: Sendable {
        /// The reporter's own process, which numbers its polls.
        package var reporter: String
        /// How many polls the reporter had begun.
        package var polls: Int64
        /// The process that has answered its last poll, and the number of that poll.
        package var found: (process: String, poll: Int64)?

        package init(reporter: String, polls: Int64, found: (process: String, poll: Int64)?) {
            self.reporter = reporter
            self.polls = polls
            self.found = found
        }
    }

    package enum Verdict: Comparable, Sendable {
        case noOther
        /// Another process has answered, but it may have been this node's previous one.
        case undecided
        /// Another process has answered a poll that began while this one ran.
        case copy
    }

    private let process: String
    /// Each member's first report since its own start. Every later poll began while this process ran.
    private var first: [PeerID: Sighting] = [:]

    package init(process: String) { self.process = process }

    package mutating func judge(_ sighting: Sighting, from member: PeerID) -> Verdict {
        let known =
            first[member].flatMap { $0.reporter == sighting.reporter ? $0 : nil } ?? sighting
        first[member] = known
        guard let found = sighting.found, found.process != process else { return .noOther }
        return found.poll > known.polls ? .copy : .undecided
    }
}

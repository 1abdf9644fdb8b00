/// A bug in Aviary: a state that no peer, client or disk should be able to cause.
///
/// The methods `checkInvariants` throw it. The simulation calls them after each step, and reports
/// the seed. A real node never calls them, so they may be slow.
package struct InvariantViolation: Error, CustomStringConvertible, Sendable {
    package let description: String
}

/// Throws unless `condition` is true. `rule` states what must hold.
package func invariant(
    _ condition: Bool, _ rule: StaticString, file: StaticString = #fileID
) throws(InvariantViolation) {
    guard condition else { throw InvariantViolation(description: "\(file) requires that \(rule)") }
}

/// The kind of request that a planned transaction carries out. Its operations alone do not tell.
///
/// The raw values are stored in the log.
package enum Purpose: Int32, CaseIterable, Sendable {
    case apply = 1
    case undo = 2
    case rollback = 3
    case `import` = 4
    case copy = 5
    case move = 6
}

extension Identity {
    /// Tells the leader a write's purpose. No client can prove this identity, and a leader that does not
    /// know it ignores it.
    package init(purpose: Purpose) { self.init(scheme: "purpose", id: "\(purpose.rawValue)") }
}

extension [Identity] {
    package var purpose: Purpose? {
        last { $0.scheme == "purpose" }.flatMap { Int32($0.id) }.flatMap(Purpose.init)
    }
}

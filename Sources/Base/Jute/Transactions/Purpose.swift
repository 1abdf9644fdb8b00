/// The kind of request that a transaction carries out. Its operations alone do not tell.
///
/// The raw values are stored in the log.
package enum Purpose: Int32, CaseIterable, Sendable {
    /// A deployment.
    case apply = 1
    case undo = 2
    case rollback = 3
    case `import` = 4
    case copy = 5
    case move = 6
    /// A change by hand.
    case edit = 7
    /// A write that has a version, a tag or a fence, or creates a sequential znode.
    case program = 8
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

extension Operation {
    /// Whether this operation, as its client has sent it, shows a program at work. The mode of an ephemeral
    /// or an expiring znode tells that by itself.
    package var isOfProgram: Bool {
        switch self {
        case .setData(_, _, let version), .delete(_, let version), .check(_, let version):
            version != -1
        case .create(let create): create.mode.isLastingSequence
        case .multi(let operations): operations.contains(where: \.isOfProgram)
        default: false
        }
    }
}

extension CreateOperation.Mode {
    package var isLastingSequence: Bool { self == .persistent(sequential: true) }
}

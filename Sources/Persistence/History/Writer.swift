package import Jute
package import ZnodeTree

/// The kind of client that has written a znode.
///
/// - Source: docs/reference/documents.md, "Deployments".
package enum Writer: String, Sendable {
    case deployment, hand, program

    /// What a znode itself tells, if no purpose is known.
    package init?(guessedFrom path: ZnodePath, mode: ZnodeMode, in tree: DataTree) {
        guard mode.isPassing || tree.looksLikeJob(path) else { return nil }
        self = .program
    }
}

extension DataTree {
    /// Whether the name ends with a sequence number that its folder has used. Other names can end with
    /// ten digits too, such as a phone number.
    package func looksLikeJob(_ path: ZnodePath) -> Bool {
        guard let number = path.sequenceNumber, let folder = path.parent.flatMap(stat) else {
            return false
        }
        return number < folder.sequenceCounter
    }
}

extension ZnodeMode {
    /// Whether the znode ends by itself: with its session, or after its time.
    package var isPassing: Bool {
        switch self {
        case .ephemeral, .ttl: true
        case .persistent, .container: false
        }
    }
}

extension HistoricTransaction {
    /// Nil if the history does not know.
    package func writer(of path: ZnodePath, mode: ZnodeMode, in tree: DataTree) -> Writer? {
        if mode.isPassing || operation == .deleteContainer { return .program }
        return switch purpose {
        case .apply, .copy: .deployment
        case .program: .program
        case .edit, .undo, .rollback, .import, .move: .hand
        case nil: Writer(guessedFrom: path, mode: mode, in: tree) ?? (knowsPurpose ? .hand : nil)
        }
    }
}

extension HistoricTransaction {
    /// Nil if `forget` covers one of its changes, because a message can repeat a value. The transaction
    /// must be whole.
    package func message(unless forgotten: ForgottenValues) -> String? {
        guard let message = Attribution(stored: author).message else { return nil }
        return changes.indices.contains { forgotten.covers(changes[$0].path, at: zxid) }
            ? nil : message
    }
}

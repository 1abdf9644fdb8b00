package import History

/// A write that states a whole subtree, and so can take back what other clients have written.
///
/// - Source: docs/reference/documents.md, "Deployments".
package enum Overwrite: CaseIterable, Sendable {
    case deployment
    /// A `PUT` of a document without a purpose.
    case replacement
    /// A rollback or an import.
    case restoration

    /// What the write would do to one key.
    package enum Action: CaseIterable, Sendable {
        case change, delete
        /// The key is missing, and its folder exists.
        case create
        case createWithFolder
        /// All of the subtree is missing.
        case createWithTop
    }

    /// How the history of one key ends. *Deployed* is its state before the last run of writes by hand.
    package enum Ending: CaseIterable, Sendable {
        /// Also if nothing is known.
        case deployment
        /// Hands have changed or deleted the deployed value.
        case changedByHand
        /// Hands have left the deployed state again.
        case revertedByHand
        case createdByHand
        /// A program's value, also if it has been deleted since.
        case program
        /// An ephemeral or expiring znode, which the write would make persistent.
        case passing
    }

    /// Whose work this write would take back; nil if it may go on.
    package func victim(of action: Action, after ending: Ending) -> Writer? {
        switch (self, ending, action) {
        case (_, .deployment, _), (_, .revertedByHand, _): nil
        case (_, .passing, _): .program
        case (.replacement, _, _): nil
        case (_, .program, .createWithFolder), (_, .program, .createWithTop): nil
        case (_, .program, _): .program
        case (.restoration, _, _): nil
        // So a deployment can repair the deletion of its whole subtree.
        case (.deployment, .changedByHand, .createWithTop): nil
        case (.deployment, .changedByHand, _), (.deployment, .createdByHand, .delete): .hand
        case (.deployment, .createdByHand, _): nil
        }
    }
}

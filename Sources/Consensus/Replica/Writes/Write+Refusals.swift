import Jute
import ZnodeTree

extension Write {
    /// Translates a leader's error into a reason for the client.
    ///
    /// - Parameters:
    ///   - error: The leader's error.
    ///   - operation: The operation that failed.
    /// - Returns: Why the write was refused.
    func reason(for error: ErrorCode, of operation: Operation) -> WriteOutcome.Reason {
        switch (error, operation) {
        case (.noAuth, .create(let create)):
            .forbidden(.create, on: create.path.parent ?? .root)
        case (.noAuth, .delete(let path, _)): .forbidden(.delete, on: path.parent ?? .root)
        case (.noAuth, .setData(let path, _, _)): .forbidden(.write, on: path)
        case (.noAuth, .setACL(let path, _, _)): .forbidden(.admin, on: self.path ?? path)
        case (.noAuth, .check(let path, _)):
            // The path of a guard is not a znode. So the refusal names the znode of the write.
            path.isAtOrBelow(SystemPath.guards)
                ? .forbidden(.write, on: self.path ?? path) : .forbidden(.read, on: path)
        case (.noNode, .create): .missingParent
        case (.noNode, _) where condition.mustExist: .conditionFailed
        case (.nodeExists, _) where condition.mustBeMissing: .conditionFailed
        case (.badVersion, _): .conditionFailed
        default: .code(error)
        }
    }

    private var condition: Condition {
        switch self {
        case .put(_, _, let condition, _), .delete(_, let condition, _),
            .setACL(_, _, let condition):
            condition
        default: .none
        }
    }

    /// Makes a refusal more precise. A condition may have failed because the znode to delete does
    /// not exist, or because a new znode has no parent. If so, the refusal names this reason.
    func refinedRefusal(_ refusal: WriteOutcome.Refusal, in tree: DataTree) -> WriteOutcome.Refusal
    {
        guard refusal.reason == .conditionFailed else { return refusal }
        var refusal = refusal
        switch self {
        case .delete(let path, _, _) where tree.find(path) == nil: refusal.reason = .code(.noNode)
        case .put(let path, _, _, _) where path.parent.map { tree.find($0) == nil } == true:
            refusal.reason = .missingParent
        default: break
        }
        return refusal
    }
}

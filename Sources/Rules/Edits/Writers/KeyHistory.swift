import History
import Jute
import ZnodeTree

/// Finds how the history of one key ends. It gets the key's changes, the newest first.
struct KeyHistory {
    private enum Deployed { case missing, same, different }

    /// Nil for a missing key.
    private let value: [UInt8]?
    private var handWrites: Int = 0
    /// The state before the oldest of those writes, compared with the present one.
    private var deployed: Deployed = .same
    /// Who has written before them.
    private var earlier: Writer?
    private var wasPassing: Bool = false
    private var isDeletionAgreed: Bool = false

    /// After this many writes by hand, the key counts as changed.
    static let maxHandWrites: Int = 100

    /// `guess` is the writer if the history has no write of the key.
    init(value: [UInt8]?, guess: Writer? = nil) { (self.value, earlier) = (value, guess) }

    /// Whether the key was missing before the oldest change so far.
    var isMissing: Bool { handWrites == 0 ? value == nil : deployed == .missing }

    /// A deployment has agreed that the key is missing, so hands before it no longer count.
    mutating func agreeWithDeletion() { isDeletionAgreed = true }

    /// - Returns: Whether earlier changes still matter.
    mutating func add(_ change: Change, by writer: Writer?) -> Bool {
        if change.kind == .aclChanged { return true }
        earlier = nil
        if isDeletionAgreed, handWrites > 0, writer == .hand || isMissing { return false }
        if value == nil, handWrites == 0 {
            wasPassing = change.znode.mode.isPassing
            // A folder that has lost its keys is no value.
            if change.znode.stat.isOfEmptiedFolder, !wasPassing { return false }
        }
        guard writer == .hand else {
            earlier = writer
            return false
        }
        handWrites += 1
        let old = change.znodeBefore?.stat.dataLength == 0 ? [] : change.replaced.data
        deployed =
            change.kind == .created ? .missing : old != nil && old == value ? .same : .different
        guard handWrites > Self.maxHandWrites else { return true }
        deployed = .different
        return false
    }

    /// `becomesPersistent` tells how the write would create a missing key.
    func ending(becomesPersistent: Bool) -> Overwrite.Ending {
        if wasPassing { return becomesPersistent ? .passing : .program }
        // Workers often delete a finished job without a condition.
        let isUntouched = handWrites == 0 || (value == nil ? handWrites == 1 : deployed == .same)
        if isUntouched, earlier == .program { return .program }
        if handWrites == 0 || isDeletionAgreed && value == nil { return .deployment }
        return switch deployed {
        case .missing: value == nil ? .revertedByHand : .createdByHand
        case .same: .revertedByHand
        case .different: .changedByHand
        }
    }
}

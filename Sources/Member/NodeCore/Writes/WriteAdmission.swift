package import History
import Jute
import Replica
package import Zab
import ZnodeTree

/// Whether a client's write may enter, on either port.
package enum WriteAdmission {
    /// A write with at least this much data is large. Only large writes are counted.
    package static let largeWrite = 64 << 10
    /// How long a small write usually waits while too much of the history is not on the disk.
    package static let maxSmallDelay: Milliseconds = 250

    /// From which size on writes must not enter, because too much of the history is not on the disk.
    ///
    /// Usually, a write waits only for a while, because large writes of other clients can keep the
    /// history busy all the time. But the client chooses how long it waits, so that alone does not
    /// protect the history. After it, large writes stop earlier than small ones.
    package static func minDelayedBytes(_ backlog: ChangeHistory.Backlog, hasWaited: Bool) -> Int {
        switch backlog {
        case .small: .max
        case .behind: hasWaited ? .max : 0
        case .farBehind: hasWaited ? largeWrite : 0
        case .nearlyLost: 0
        }
    }

    /// The answer to a write that this node does not send to a leader.
    static func refusal(
        of write: Write, by caller: Caller, _ participation: Participation, refusesGrowth: Bool,
        refusesKey: Bool
    ) -> WriteOutcome? {
        if participation.lacksSpace || (refusesGrowth && needsSpace(write, of: caller)) {
            return .refused(.init(.noSpace))
        }
        if refusesKey { return .refused(.init(.tooManyKeys)) }
        return participation.isActive ? nil : .unavailable(.stopping)
    }

    /// The access list has a limit of its own. Its changes shut out the client that has filled the
    /// ensemble, and admit larger machines.
    static func needsSpace(_ write: Write, of caller: Caller) -> Bool {
        write.causesGrowth(for: caller) && !caller.identities.contains(AccessZnode.systemIdentity)
    }
}

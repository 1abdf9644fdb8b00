package import Jute

/// Why a server is excluded from the ensemble until an administrator decides.
package indirect enum HoldReason: Equatable, Sendable {
    /// The other servers have the data of a different ensemble. The value is the name of that
    /// ensemble; nil if it has no name.
    case otherEnsemble(EnsembleID?)
    /// The ensemble's name in the configuration (`cluster.id`) differs from the name in the data.
    case otherName
    /// To follow the leader, this server would have to discard committed transactions. An
    /// administrator must approve this.
    case wouldLose(LostTransactions)
}

/// Committed transactions that this server has and its leader lacks.
package struct LostTransactions: Equatable, Sendable {
    /// The last transaction that both servers have.
    package var common: Zxid
    /// The last transaction that would be lost.
    package var through: Zxid
    package var count: Int
    /// The end of the leader's log.
    package var theirs: Zxid
}

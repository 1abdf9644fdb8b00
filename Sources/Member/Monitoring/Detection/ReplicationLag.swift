package import Jute
package import Zab

/// Measures how far this node is behind the other members, and decides whether the quorum has gone on
/// without it. Such a node is not ready.
///
/// The node learns of commits from the members' reports, because its own link to the leader may be the
/// slow part. So the lag is a lower bound: it lacks up to one interval between two polls.
///
/// A node is only *left behind* while a quorum of other members is ahead of it. The members of the most
/// advanced quorum can never see that, so this rule never makes a majority unready.
package struct ReplicationLag: Sendable {
    /// What another member has last reported, if it is synchronized in this ensemble.
    package struct Progress: Sendable {
        let applied: Zxid
        let reportedAt: ContinuousClock.Instant

        package init(applied: Zxid, reportedAt: ContinuousClock.Instant) {
            self.applied = applied
            self.reportedAt = reportedAt
        }
    }

    /// For how long this node has lacked a transaction that another member has applied.
    package private(set) var lag: Duration = .zero
    package private(set) var isLeftBehind: Bool = false
    /// The reports that are ahead of this node, the oldest first. Their zxids increase.
    private var missed: [Progress] = []
    /// The lag has reached `longLag`, and has not been below `shortLag` since then.
    private var isLagging: Bool = false

    private static let longLag: Duration = .seconds(3)
    private static let shortLag: Duration = .seconds(1)
    /// A member whose last report is older may have failed, so the quorum may need this node.
    private static let reportLifetime: Duration = .seconds(3)
    private static let maxReports: Int = 256

    package init() {}

    package func isReady(isSynchronized: Bool) -> Bool { isSynchronized && !isLeftBehind }

    /// - Parameters:
    ///   - applied: This node's last applied transaction.
    ///   - leader: The leader with which this node is synchronized. It counts even without a report.
    ///   - others: The other members, without those whose process has ended.
    ///   - quorum: That of the committed members.
    ///   - now: The time. Never decreases.
    package mutating func update(
        applied: Zxid, leader: PeerID?, others: [PeerID: Progress], quorum: QuorumVerifier,
        now: ContinuousClock.Instant
    ) {
        let present = others.filter { now - $0.value.reportedAt < Self.reportLifetime }
        recordMissedProgress(Array(present.values), applied: applied)
        lag = missed.first.map { max(.zero, now - $0.reportedAt) } ?? .zero
        isLagging = lag >= (isLagging ? Self.shortLag : Self.longLag)
        var ahead = Set(present.filter { $0.value.applied > applied }.keys)
        if let leader { ahead.insert(leader) }
        isLeftBehind = isLagging && quorum.isQuorum(ahead)
    }

    private mutating func recordMissedProgress(_ reports: [Progress], applied: Zxid) {
        // After a reset to an old copy, the others no longer have what they once reported.
        if let newest = reports.map(\.applied).max() { missed.removeAll { $0.applied > newest } }
        for report in reports.sorted(by: { $0.applied < $1.applied })
        where report.applied > missed.last?.applied ?? applied {
            missed.append(report)
        }
        missed.removeAll { $0.applied <= applied }
        if missed.count > Self.maxReports {
            missed = stride(from: 0, to: missed.count, by: 2).map { missed[$0] }
        }
    }
}

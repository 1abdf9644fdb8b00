package import Jute
package import NodeCore
package import Zab

/// Decides when a leader that is not preferred hands over to a voter with `cluster.preferredLeader`.
/// Elections ignore the setting.
///
/// - Source: docs/operations/regions.md, "A preferred leader".
package struct LeaderPreference: Sendable {
    /// The epoch of this leader, and since when each candidate has been one without a break.
    private var epoch: Epoch?
    private var candidateSince: [PeerID: Milliseconds] = [:]

    /// By the number of recent failures. A voter that fails after each move gets five in an hour.
    private static let waitMinutes: [Milliseconds] = [1, 1, 4, 16, 32]

    package init() {}

    /// The preferred voters that could lead now.
    ///
    /// - Parameters:
    ///   - reports: The present reports of the other members.
    ///   - followers: The voters that are synchronized with this leader.
    /// - Returns: Those without a fault, which also reach all other followers.
    package static func candidates(in reports: [PeerID: PeerReport], followers: Set<PeerID>)
        -> Set<PeerID>
    {
        followers.filter { id in
            guard let report = reports[id], report.setUp?.isPreferredLeader == true else {
                return false
            }
            let isUnfit = report.alarms.compactMap(Alarm.init).contains(where: \.hindersLeader)
            let reachesAll = followers.allSatisfy { report.peers[$0]?.failure == nil }
            return report.isSynchronized && !report.isLeftBehind && !isUnfit && reachesAll
        }
    }

    /// Called regularly while this node leads.
    ///
    /// - Returns: The voter that should take over now.
    package mutating func successor(
        among candidates: Set<PeerID>, epoch: Epoch, failures: LeaderFailures, now: Milliseconds
    ) -> PeerID? {
        let earlier = exchange(&self.epoch, with: epoch) == epoch ? candidateSince : [:]
        candidateSince = Dictionary(
            uniqueKeysWithValues: candidates.map { ($0, earlier[$0] ?? now) })
        return candidateSince.filter { id, since in
            let step = min(failures.count(of: id, now: now), Self.waitMinutes.count - 1)
            return now - since >= 60_000 * Self.waitMinutes[step]
        }.keys.min {
            (failures.count(of: $0, now: now), $0) < (failures.count(of: $1, now: now), $1)
        }
    }
}

extension Alarm {
    fileprivate var hindersLeader: Bool {
        switch self {
        case .noSpace, .diskFailed, .filesLost, .slowDisk, .digestMismatch, .digestDiffers, .held,
            .lostData:
            true
        case .diskLow, .backupFailed, .clockJump, .clockSkew, .stranger, .historyLost: false
        }
    }
}

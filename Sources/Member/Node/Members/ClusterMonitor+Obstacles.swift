package import Jute
import Monitoring
package import NodeCore
import PeerTransport
import Zab

extension ClusterMonitor {
    /// What keeps each voter from leading, by the last reports. A voter without a recent, proven report,
    /// such as a ZooKeeper server, has no obstacle.
    package var leaderObstacles: LeaderObstacles {
        var found = datedReports.filter { $0.value.isFresh && $0.value.poll.isProven }
            .compactMapValues {
                LeaderObstacle(
                    alarms: $0.report.alarms.compactMap(Alarm.init),
                    isLeftBehind: $0.report.isLeftBehind, stillAnswers: $0.isReachable)
            }
        let status = node.status
        found[node.id] = LeaderObstacle(
            alarms: alarms(status, nil), isLeftBehind: replication.isLeftBehind, stillAnswers: true)
        return LeaderObstacles(found, voters: status.quorum.voters)
    }

    /// Polls these members first, because a report can be a second old. Waits for their answers at
    /// most until `deadline`.
    package func currentLeaderObstacles(
        asking peers: Set<PeerID>, until deadline: ContinuousClock.Instant
    ) async -> LeaderObstacles {
        await poller.poll(peers, until: deadline)
        return leaderObstacles
    }
}

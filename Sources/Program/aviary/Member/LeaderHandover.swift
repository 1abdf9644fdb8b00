import Basics
import Jute
import Logging
import Monitoring
import Node
import NodeCore
import Synchronization
import Zab

/// Hands the leadership over without an administrator: to a preferred voter, and before a stop.
final class LeaderHandover: Sendable {
    private let node: Node
    private let members: ClusterMonitor
    private let logger: Logger
    /// Nil if this node is a preferred leader itself.
    private let preference: Mutex<LeaderPreference?>

    /// Until the voters have told whether they could lead: one round trip across regions.
    private static let reportLimit: Duration = .milliseconds(200)
    /// Until the successor has told its epoch. A successor that needs longer is frozen, or so far away
    /// that this node's vote would not speed it up.
    private static let answerLimit: Duration = .milliseconds(500)
    /// Until the others are a quorum by themselves: five more round trips of 150 ms.
    private static let quorumLimit: Duration = .milliseconds(1_250)

    init(_ node: Node, _ members: ClusterMonitor, isPreferred: Bool, logger: Logger) {
        self.node = node
        self.members = members
        self.logger = logger
        preference = Mutex(isPreferred ? nil : LeaderPreference())
    }

    /// Called once a second.
    func reviewSuccessors() async {
        let obstacles = members.leaderObstacles
        // This node needs them if a change of the members takes its vote.
        node.setLeaderObstacles(obstacles)
        await yieldToPreferredVoter(except: obstacles.unfitVoters)
    }

    private func yieldToPreferredVoter(except unfit: Set<PeerID>) async {
        let status = node.status
        guard status.role == .leading, status.isSynchronized else { return }
        let followers = status.quorum.voters.intersection(
            status.learners.filter(\.isActive).map(\.id))
        let candidates = LeaderPreference.candidates(
            in: members.provenReports, followers: followers
        ).subtracting(unfit)
        let successor = preference.withLock {
            $0?.successor(
                among: candidates, epoch: status.currentEpoch, failures: status.leaderFailures,
                now: node.steadyTime.milliseconds)
        }
        guard let successor else { return }
        await refreshObstacles(of: [successor], until: .now + Self.reportLimit)
        guard await node.handOver(to: successor) else { return }
        logger.notice("handing the leadership to the preferred member \(successor)")
    }

    /// If this node leads, it hands over to the nearest fit voter. It then stays in the quorum until
    /// the distant voters have joined the successor too.
    func handOverBeforeStop(until deadline: ContinuousClock.Instant) async {
        let before = node.status
        guard before.role == .leading, before.isSynchronized else { return }
        await refreshObstacles(
            of: before.quorum.voters, until: min(deadline, .now + Self.reportLimit))
        let began = ContinuousClock.now
        guard began < deadline, await node.handOver(to: nil) else { return }
        logger.info("handing the leadership over before the stop")
        let epoch = before.currentEpoch
        let hasAnswered = await wait(until: min(deadline, began + Self.answerLimit)) {
            node.status.acceptedEpoch > epoch
        }
        guard hasAnswered else { return }
        _ = await wait(until: min(deadline, began + Self.quorumLimit)) {
            members.pollAllSoon()
            let joined = members.provenReports.filter {
                $0.value.isSynchronized && $0.value.epoch ?? epoch > epoch
            }
            return before.quorum.isQuorum(Set(joined.keys))
        }
    }

    private func refreshObstacles(of voters: Set<PeerID>, until deadline: ContinuousClock.Instant)
        async
    {
        node.setLeaderObstacles(
            await members.currentLeaderObstacles(asking: voters, until: deadline))
    }

    /// - Returns: Whether the condition holds.
    private func wait(until deadline: ContinuousClock.Instant, for holds: () -> Bool) async -> Bool
    {
        while !holds() {
            guard ContinuousClock.now < deadline else { return false }
            do { try await Task.sleep(for: .milliseconds(10)) } catch { return false }
        }
        return true
    }
}

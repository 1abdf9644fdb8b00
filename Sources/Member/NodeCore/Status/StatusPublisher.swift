import Basics
import Synchronization
package import Zab

/// Where the replica's thread publishes the node's status for all other threads.
package final class StatusPublisher: Sendable {
    /// The status after the last change.
    private let published = Mutex<NodeStatus?>(nil)
    /// The index of the role in `roles`, plus 8 if the node has served its state, plus 16 if it is
    /// the only voter. An atomic number can be read without a lock.
    private let brief = Atomic<UInt8>(0)
    private let publishedAt = Atomic<Milliseconds>(0)
    /// `.max` while the node has a leader.
    private let leaderlessSince: Atomic<Milliseconds> = Atomic(.max)
    private let maxSilence: Milliseconds
    private static let roles: [Status.Role] = [.looking, .following, .leading, .observing]

    package init(_ timing: Timing) {
        maxSilence = max(2_000, timing.tickTime * timing.syncLimit)
    }

    func publish(_ status: NodeStatus, now: Milliseconds) {
        published.withLock { $0 = status }
        publishedAt.store(now, ordering: .relaxed)
        leaderlessSince.store(
            status.leaderlessFor.map { now - $0.milliseconds } ?? .max, ordering: .relaxed)
        let role = UInt8(Self.roles.firstIndex(of: status.role) ?? 0)
        brief.store(
            role | (status.hasServed ? 8 : 0) | (status.isOnlyVoter ? 16 : 0), ordering: .releasing)
    }

    package var roleSummary: RoleSummary {
        let brief = brief.load(ordering: .acquiring)
        return RoleSummary(
            role: Self.roles[Int(brief & 7)], hasServed: brief & 8 != 0,
            isOnlyVoter: brief & 16 != 0)
    }

    /// Like `NodeStatus.leaderlessFor`, without a lock. A node that is stuck has no leader either.
    package func leaderlessFor(now: Milliseconds) -> Duration? {
        var since = leaderlessSince.load(ordering: .relaxed)
        if isStuck(now: now) { since = min(since, publishedAt.load(ordering: .relaxed)) }
        return since == .max ? nil : .milliseconds(max(0, now - since))
    }

    /// Whether the replica's thread has done nothing for so long that the other servers have
    /// disconnected this node. Probably its disk hangs. Work for this thread would get no answer.
    package func isStuck(now: Milliseconds) -> Bool {
        now - publishedAt.load(ordering: .relaxed) > maxSilence
    }

    package func status(now: Milliseconds) -> NodeStatus {
        guard var status = published.withLock({ $0 }) else {
            preconditionFailure("the status is published before the node can be asked")
        }
        if isStuck(now: now) { status.protocolStatus.resetToLooking() }
        return status
    }
}

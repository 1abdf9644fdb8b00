/// Milliseconds of a monotonic clock. Only the difference between two values is meaningful.
package typealias Milliseconds = Int64

/// The time limits and intervals of the protocol. Most names and defaults are ZooKeeper's.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Time limits".
package struct Timing: Equatable, Sendable {
    /// The length of one tick. `initLimit` and `syncLimit` are numbers of ticks.
    package var tickTime: Milliseconds = 2000
    /// The time limit for connecting to a leader, and for each later step up to UPTODATE.
    package var initLimit: Int64 = 10
    /// A server counts as disconnected if it has sent nothing for this many ticks.
    package var syncLimit: Int64 = 5
    /// A learner gives up an Aviary leader that is silent for this time, or for longer after recent
    /// delays (`HeartbeatGaps`). Nil means that no heartbeats are sent, so only `syncLimit` applies.
    package var silenceLimit: Milliseconds? = 500
    /// The first interval between repeated votes. Each further interval is twice as long as the one
    /// before.
    package var minNotificationInterval: Milliseconds = 200
    /// The longest interval between repeated votes. With ZooKeeper's 60 s, an ensemble can be
    /// without a leader for a minute after the network works again. Repeating a vote costs little.
    package var maxNotificationInterval: Milliseconds = 1600
    /// When a quorum agrees, the election waits this long for a better vote.
    package var finalizeWait: Milliseconds = 200
    /// The longest pause between two attempts to connect to a leader that may not be listening yet.
    package var leaderConnectDelay: Milliseconds = 25

    /// How long a learner tries to connect to a leader that refuses connections. Perhaps the leader
    /// finishes the election a little later than its followers, and only then begins to listen.
    package var leaderConnectPeriod: Milliseconds = 2000

    /// How long a server asks the other voters to prefer other candidates after `Input.pause`.
    package var leadershipPause: Milliseconds = 10_000
    /// If a quorum cannot agree on a leader for this time, no server asks for a pause any longer.
    package var gracePeriod: Milliseconds = 4000
    /// If a server has been without a leader for this time, it assumes that some voters cannot
    /// reach each other.
    package var electionTimeout: Milliseconds = 1000
    /// If a server has been without a leader for `electionTimeout` plus this time, it follows a
    /// leader even without messages from the leader's followers.
    package var leaderTimeout: Milliseconds = 4000

    package init() {}

    var initPeriod: Milliseconds { tickTime * initLimit }
    /// How long a new leader waits for a quorum to connect. Its followers connect within
    /// `leaderConnectPeriod`. Servers that do not connect have perhaps chosen another leader.
    var introductionPeriod: Milliseconds { min(initPeriod, 2 * leaderConnectPeriod) }
    /// A voter that has sent nothing for this time is perhaps unreachable. During an election, each
    /// voter repeats its vote every `maxNotificationInterval`.
    var notificationValidity: Milliseconds { 5 * maxNotificationInterval }
    /// The longest time between two votes to a ZooKeeper server: twice its own longest pause.
    /// After a long election, such a server may learn of the winner this late, if it reaches no
    /// other server.
    var maxZooKeeperPause: Milliseconds { 120_000 }
    package var syncPeriod: Milliseconds { tickTime * syncLimit }
    /// The time between two heartbeats; nil if none are sent.
    package var heartbeatInterval: Milliseconds? { silenceLimit.map(Heartbeat.interval) }
    var pingInterval: Milliseconds { max(1, tickTime / 2) }

    /// `Heartbeat.limit` of a leader; nil if it sends no heartbeats.
    func heartbeatLimit(asksForGracePeriod: Bool) -> Milliseconds? {
        silenceLimit.map { asksForGracePeriod ? max($0, syncPeriod) : $0 }
    }
}

import Jute
import Logging
import Replica
import Text
import Zab
import ZnodeTree

/// What a node tells its operator about the protocol and about transactions.
struct OperatorLog {
    private let logger: Logger
    /// The path of the operator's file `initialize`.
    private let initializePath: String
    private var outsiders = Throttle()
    private var zooKeeperMembers = Throttle()
    private var counters: Throttle = Throttle()
    private var earlierDisks: Throttle = Throttle()
    /// Nil while this node is not electing.
    private var electingSince: Milliseconds?
    private var refusedLearners: Throttle = Throttle()
    private var mixedQueues = Throttle()

    init(_ logger: Logger, initializePath: String) {
        self.logger = logger
        self.initializePath = initializePath
    }

    mutating func reportZooKeeperMember(_ server: PeerID, now: Milliseconds) {
        guard zooKeeperMembers.isDue(after: 60_000, now: now) else { return }
        logger.error("server \(server) is refused: replicated access needs Aviary on every member")
    }

    mutating func reportRefusedLearner(_ server: PeerID, because reason: String, now: Milliseconds)
    {
        guard refusedLearners.isDue(after: 10_000, now: now) else { return }
        logger.warning("server \(server) is refused: \(reason.printable)")
    }

    /// `address` is that of an outsider.
    mutating func report(_ notice: Notice, address: String?, now: Milliseconds) {
        switch notice {
        case .roleEnded(let ending) where ending.isPartOfElection:
            logger.info("\(ending.reason)")
        case .roleEnded(let ending):
            logger.log(level: ending.successor == nil ? .warning : .notice, "\(ending.reason)")
        case .metStranger(let server, let ensemble):
            logger.error(
                """
                server \(server) has the data of another ensemble, \
                \(Lineage(ensemble: ensemble).name): its messages are ignored. If both servers must \
                be in one ensemble, decide whose data to keep, and move the folder version-2 and the \
                file aviary.members of the other server to another place (docs/appendices/by-hand.md)
                """
            )
        case .metEarlierDisk(let server):
            // A new connection first brings the sender's last vote, which may be from before its mark.
            // If the disk is really an earlier one, such votes keep coming.
            guard let electingSince, now - electingSince >= 1_000,
                earlierDisks.isDue(after: 60_000, now: now)
            else { return }
            logger.error(
                """
                server \(server) has an earlier disk than it had before, so its vote does not count. \
                Start the other members: one of them has the writes that it has forgotten
                """)
        case .awaitsEmptyVoters(let voters):
            let names = voters.listed
            logger.warning(
                """
                this node's data directory is empty, so it waits for a leader's state. In a new \
                ensemble, it votes when the other members have reported that they are empty too. These \
                have not reported this: \(names). If too few members have data to elect a \
                leader, or if the ensemble has ZooKeeper servers, a new member can need the file \
                \(initializePath). Read docs/appendices/by-hand.md before you create it: \
                if too many members have it, all data can be lost
                """)
        case .metOutsider(let server):
            guard outsiders.isDue(after: 60_000, now: now) else { return }
            logger.error(
                """
                server \(server) at \(address ?? "an unknown address") is refused, because its \
                cluster.id or its list of members shows another ensemble. Perhaps two ensembles list \
                the same address (docs/appendices/by-hand.md, "An address in two ensembles")
                """)
        }
    }

    mutating func report(_ status: Status, now: Milliseconds) {
        electingSince = status.role == .looking ? electingSince ?? now : nil
        let state = status.role == .looking ? "electing" : "\(status.role) in \(status.phase)"
        var line = "\(state), epoch \(status.epoch)"
        if let leader = status.leader, status.role != .leading { line += ", leader \(leader)" }
        if status.isSynchronized, let way = status.synchronizedBy {
            line += ", synchronized by \(way.rawValue.uppercased())"
        }
        logger.info("\(line)")
        if let hold = status.hold { logger.critical("held: \(hold.explanation)") }
    }

    func report(_ members: Membership, at id: PeerID) {
        let observers = Set(members.servers.map(\.id)).subtracting(members.voters)
        logger.notice(
            """
            the members are now: voters \(Set(members.voters).listed); observers \
            \(observers.isEmpty ? "none" : observers.listed)\
            \(members[id] == nil ? "; this node is no member, so stop it" : "")
            """)
    }

    mutating func reportEndingCounter(of folder: ZnodePath, now: Milliseconds) {
        guard counters.isDue(after: 3_600_000, now: now) else { return }
        logger.warning(
            """
            more than two billion znodes were created in \(folder), and its counter ends at 2,147,483,647. \
            Sequential names, and the locks of ZooKeeper's clients, then fail there. Delete the \
            folder and create it again, or use another one
            """)
    }

    mutating func report(_ queue: MixedQueue, now: Milliseconds) {
        if mixedQueues.isDue(after: 10_000, now: now) { logger.warning("\(queue)") }
    }

    /// ZooKeeper 3.9.3 lets any client delete any znode without children, see
    /// docs/appendices/zookeeper.md.
    func reportDeletedSecret() {
        logger.error(
            """
            a client of a ZooKeeper server has deleted the ensemble's secret, and may have planted \
            its own: until it restarts, this node gives its history to no other member. Revoke \
            the secret (docs/operations/security.md)
            """)
    }
}

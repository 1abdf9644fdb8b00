import Basics
import JSON
package import Jute
package import NodeCore
import Zab

/// One member in the answer to `/v1/cluster`.
package struct ClusterMember: Equatable, Sendable {
    package let id: PeerID
    package let isVoter: Bool
    /// Whether the node runs, although it is no longer a member.
    package var isRemoved = false
    package var role = "down"
    package var phase: String?
    package var zxid: Zxid?
    /// See `ReplicationLag`; nil if the member does not report it.
    package var lagMs: Int64?
    package var isLeftBehind: Bool = false
    /// The members that this member reports as failed.
    package var unheard: Set<PeerID> = []
    /// Milliseconds since the last contact; nil if there was none.
    package var lastContactMs: Int64?
    package var version: String?
    package var httpAddress: String?
    /// `httpAddress` with its scheme.
    package var url: String?
    /// The last known `MemberSetUp.webURLs`.
    package var webURLs: [String] = []
    package var quorumAddress: String?
    package var electionAddress: String?
    package var alarms: [String] = []
    /// The total and the free space of the disk with the member's data.
    package var disk: DiskSpace?
    package var traffic: RequestRates?
    package var process: ProcessUsage?
    package var wouldLose: PendingLoss?
    /// Whether the member is alive, as far as this node can tell.
    package var isUp = false
    var failure: PeerFailure?
    /// Whether the member has ever answered over HTTP.
    var wasHeard = false
    /// Whether its packets arrive, but no recent report.
    var lacksReport: Bool = false
    package var setUp: MemberSetUp?
    package var history: HistoryReport?
    /// Whether it leads or follows in another ensemble.
    package var isForeign: Bool = false
    /// Whether it runs Aviary, but refuses connections at its HTTP address.
    package var refusesHTTP: Bool = false

    package init(id: PeerID, isVoter: Bool) {
        self.id = id
        self.isVoter = isVoter
    }

    /// Whether the member leads or follows now, is synchronized, and keeps up. If the quorum had to
    /// rely on another member, writes would stop for a time.
    var takesPart: Bool {
        (role == "leader" || role == "follower") && phase ?? "broadcast" == "broadcast"
            && !isForeign && !isLeftBehind
    }

    /// How many transactions the member is behind the leader. Nil if a zxid is unknown, or if the
    /// two zxids have different epochs.
    func lag(behind leader: Zxid?) -> Int64? {
        guard !isForeign, let leader, let zxid, leader.epoch == zxid.epoch else { return nil }
        return max(0, Int64(leader.counter) - Int64(zxid.counter))
    }

    /// Fills in what the member has reported over HTTP.
    ///
    /// - Parameters:
    ///   - told: The member's last answer.
    ///   - age: The time since this answer.
    ///   - maxSilence: If the answer is older than this, only its age and the program's version
    ///     are used, because the other values are out of date.
    ///   - ensemble: The name of this node's ensemble, if a quorum confirms it.
    package mutating func fill(
        from told: PeerReport, age: Duration, maxSilence: Duration, ensemble: String? = nil
    ) {
        lastContactMs = max(0, age.milliseconds)
        version = told.version
        webURLs = told.setUp?.webURLs ?? []
        wasHeard = true
        guard age < maxSilence else { return }
        role = told.role
        phase = told.phase
        zxid = told.zxid
        lagMs = told.lag?.milliseconds
        isLeftBehind = told.isLeftBehind
        unheard = Set(told.peers.filter { $0.value.failure != nil }.keys)
        alarms = told.alarms
        disk = told.disk
        traffic = told.traffic
        process = told.process
        wouldLose = told.wouldLose
        setUp = told.setUp
        history = told.history
        if let ensemble, let other = told.ensemble {
            isForeign = told.isSynchronized && other != ensemble
        }
    }

    /// Fills in what this node's failure detector knows. The role is `down` exactly if the member is not
    /// up, whatever it has reported.
    ///
    /// - Parameters:
    ///   - health: The detector's verdict.
    ///   - isOverdue: Whether nothing has arrived for as long as a report is valid. The detector waits
    ///     longer, for members that are not polled.
    ///   - now: The present time.
    package mutating func fill(
        from health: PeerHealth, isOverdue: Bool = false, now: ContinuousClock.Instant
    ) {
        // A report or a packet may have come since the detector's last look.
        isUp = health.isUp || health.failure == nil && role != "down"
        failure = health.failure
        if isUp, isOverdue, wasHeard {
            isUp = false
            failure = .silent
        }
        if let heardAt = health.heardAt { lastContactMs = max(0, (now - heardAt).milliseconds) }
        if isUp, role == "down" {
            // It sends packets, but is neither this node's leader nor its learner.
            role = Status.Role.looking.rawValue
            lacksReport = true
        }
        guard !isUp else { return }
        role = "down"
        phase = nil
        lagMs = nil
        isLeftBehind = false
        traffic = nil
        process = nil
        history = nil
        (setUp, isForeign) = (nil, false)
    }

    /// Fills in what this node knows from the quorum protocol. For members without Aviary's HTTP
    /// interface, such as ZooKeeper servers, there is no other source.
    package mutating func fill(from status: NodeStatus) {
        if let learner = status.learners.first(where: { $0.id == id }), learner.isActive {
            role = isVoter ? "follower" : "observer"
            phase = Status.Phase.broadcast.rawValue
            isForeign = false
            if zxid == nil { zxid = learner.acknowledged }
            lastContactMs = lastContactMs ?? 0
        } else if status.isSynchronized, status.protocolStatus.leader == id {
            (role, isForeign) = ("leader", false)
            phase = Status.Phase.broadcast.rawValue
            lastContactMs = lastContactMs ?? 0
        } else if refusesHTTP, status.role == .leading {
            // A leader knows all its learners.
            role = Status.Role.looking.rawValue
        } else if status.isSynchronized, !wasHeard, status.connected.contains(id) {
            // The member has an open election connection, but has never answered over HTTP. Perhaps
            // it is a ZooKeeper server. So assume that it follows the leader.
            role = isVoter ? "follower" : "observer"
        } else if !wasHeard, status.connected.contains(id) {
            // Members learn each other's HTTP addresses only after the first election.
            role = Status.Role.looking.rawValue
        }
    }
}

extension ClusterMember {
    func write(to json: inout JSONWriter, leaderZxid: Zxid?) {
        json.member("id", id)
        json.member("role", role)
        json.member("phase", phase)
        json.member("zxid", zxid)
        json.member("lag", lag(behind: leaderZxid))
        json.member("lagMs", lagMs)
        json.member("behind", isLeftBehind)
        json.member("lastContactMs", lastContactMs)
        json.member("up", isUp)
        json.member("foreign", isForeign)
        json.member("failure", failure?.rawValue)
        json.member("disk", disk)
        json.member("traffic", traffic)
        json.member("process", process)
        json.member("wouldLose", ifPresent: wouldLose)
        json.member("history", ifPresent: history)
        json.member("version", version)
        json.object("addresses") { json in
            json.member("http", httpAddress)
            json.member("url", url)
            json.member("web", webURLs)
            json.member("quorum", quorumAddress)
            json.member("election", electionAddress)
        }
        json.member("alarms", alarms)
    }
}

package import APITypes
import History
import JSON
package import Jute
package import Zab

/// What this node knows about the ensemble at one moment.
package struct ClusterView: Equatable, Sendable {
    /// `cluster.id`, or else `name`.
    package var id: String?
    /// The name of the ensemble in its data; nil while it has none.
    package var name: String?
    package var epoch: Epoch
    package var leader: PeerID?
    package var zxid: Zxid
    package var members: [ClusterMember]
    package var quorum: QuorumVerifier
    package var alarms: [String]
    /// The history of this node begins after this zxid.
    var historyFloor: Zxid
    /// Whether this node is healthy, and if not, why.
    var recovery: NodeHealth
    var znodes: Int
    package var sessions: Int
    package var findings: [Finding] = []
    /// Lags are measured against this zxid, because a newer one would count the age of the reports.
    private var leaderZxidOfReports: Zxid?
    /// For how long this node has had no leader; nil while it has one.
    package var leaderlessFor: Duration?
    /// The shortest `idempotency.retention` among the members.
    package var keyRetentionMs: Int64 = KeyRetention.usualMs

    /// A longer election needs an administrator's attention.
    private static let usualElection: Duration = .seconds(5)

    package init(
        id: String? = nil, name: String? = nil, epoch: Epoch, leader: PeerID? = nil, zxid: Zxid,
        members: [ClusterMember], quorum: QuorumVerifier, alarms: [String],
        historyFloor: Zxid = Zxid.zero, recovery: NodeHealth, znodes: Int = 0, sessions: Int = 0
    ) {
        self.id = id
        self.name = name
        self.epoch = epoch
        self.leader = leader
        self.zxid = zxid
        self.members = members
        self.quorum = quorum
        self.alarms = alarms
        self.historyFloor = historyFloor
        self.recovery = recovery
        self.znodes = znodes
        self.sessions = sessions
    }

    /// Whether there is a leader. A leader always has a quorum, because a leader that loses its
    /// quorum stops leading.
    var isHealthy: Bool { leader != nil }

    /// Whether an election has just begun, and nothing is known that could prevent its end.
    var isElecting: Bool {
        guard !isHealthy, let leaderlessFor, leaderlessFor < Self.usualElection,
            recovery.state != .held
        else { return false }
        let ready = members.filter {
            $0.failure == nil && !$0.alarms.contains(Alarm.lostData.rawValue)
        }
        return quorum.isQuorum(Set(ready.map(\.id)))
    }

    /// How many more voters can fail while the ensemble keeps its quorum. In a hierarchical quorum
    /// some voters have more weight than others, so this is the number for the worst case.
    var failureTolerance: Int {
        let live = Set(members.filter { $0.isVoter && $0.takesPart }.map(\.id))
        return isHealthy ? quorum.failureTolerance(of: live) : 0
    }

    /// Corrects the zxids of reports, which are up to a second old, with what is known for certain.
    ///
    /// - Parameters:
    ///   - own: This node, which must be synchronized. The leader has all that it has applied.
    ///   - acknowledged: What the learners had acknowledged at the leader's zxid in `members`.
    package mutating func catchUp(with own: PeerID, acknowledged: [PeerID: Zxid]) {
        guard let committed = members.first(where: { $0.id == leader })?.zxid else { return }
        leaderZxidOfReports = committed
        for index in members.indices where members[index].id != own && members[index].takesPart {
            let member = members[index]
            let known =
                member.id == leader ? zxid : acknowledged[member.id].map { min($0, committed) }
            members[index].zxid = [member.zxid, known].compactMap(\.self).max()
        }
    }

    /// The voters to which this leader will hand over by itself: the preferred ones, unless it is one.
    /// A ZooKeeper leader never hands over.
    package func preferredVoters(over leader: PeerID) -> [PeerID] {
        let setUp = members.first { $0.id == leader }?.setUp
        guard setUp?.isPreferredLeader == false else { return [] }
        return members.filter { $0.isVoter && $0.setUp?.isPreferredLeader == true }.map(\.id)
    }

    /// Each is listed once, however many members report it.
    package var clientNotices: [ClientNotice] {
        let reported = members.filter { !$0.isForeign && !$0.isRemoved }.flatMap {
            $0.setUp?.clientNotices ?? []
        }
        return reported.reduce(into: []) { listed, notice in
            if !listed.contains(where: { ($0.kind, $0.name) == (notice.kind, notice.name) }) {
                listed.append(notice)
            }
        }
    }

    /// A weak entity tag. It does not depend on zxids, so it changes only if the change is
    /// important for a waiting client.
    package var tag: EntityTag {
        // Interpolating a struct or an array would use reflection, which is slow.
        var text = String(
            decoding: JSONWriter.object { $0.member("recovery", recovery) }, as: UTF8.self)
        text += "|\(id ?? "")|\(epoch)|\(leader ?? -1)|\(alarms.joined(separator: " "))"
        text += isElecting ? "|electing" : advice.isEmpty ? "" : "|attention"
        for member in members {
            text += "|\(member.id) \(member.role) \(member.phase ?? "") "
            text += member.alarms.joined(separator: " ")
            text += " \(member.isUp) \(member.failure?.rawValue ?? "") \(member.isLeftBehind)"
            text += " \(member.history?.source ?? -1) \(member.history?.shortfall?.rawValue ?? "")"
            text += member.wouldLose == nil ? "" : " loses"
        }
        for finding in findings {
            text += "|\(finding.kind.rawValue) \(finding.member ?? 0) \(finding.detail)"
        }
        for (member, remark) in remarks {
            text += "|\(remark.kind.rawValue) \(member) \(remark.detail)"
        }
        for notice in clientNotices {
            text += "|\(notice.kind.rawValue) \(notice.name) \(notice.daysLeft)"
            if notice.kind == .tooManyKeys { text += " \(keyRetentionMs)" }
        }
        let digits = Digest.sha256(Array(text.utf8)).hexadecimal.utf8.prefix(16)
        return EntityTag(opaque: Array(digits), isWeak: true)
    }

    package var json: [UInt8] {
        let leaderZxid =
            leaderZxidOfReports ?? members.first { $0.id == leader }?.zxid
            ?? (isHealthy ? zxid : nil)
        let advice = advice
        return JSONWriter.object(reserving: 512 + 384 * members.count) { json in
            json.member("id", id)
            json.member("name", name)
            json.member("epoch", epoch)
            json.member("leader", leader)
            json.member("zxid", zxid)
            json.member("condition", Condition(isHealthy: isHealthy, advice: advice).rawValue)
            json.member("healthy", isHealthy)
            if isElecting { json.member("electing", true) }
            json.member("failureTolerance", failureTolerance)
            json.member("znodes", znodes)
            json.member("sessions", sessions)
            json.objects("members", elements: members) { $1.write(to: &$0, leaderZxid: leaderZxid) }
            json.object("history") { json in
                json.member("oldest", historyFloor)
            }
            json.member("alarms", alarms)
            json.member("advice", advice)
            json.member("notices", notices)
            json.member("recovery", recovery)
        }
    }
}

/// The verdict on the ensemble. The exit status of `aviary status` follows it.
private enum Condition: String {
    case ok, attention, down

    init(isHealthy: Bool, advice: [Advice]) {
        self = !isHealthy ? .down : advice.isEmpty ? .ok : .attention
    }
}

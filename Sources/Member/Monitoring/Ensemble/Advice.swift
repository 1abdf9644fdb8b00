import JSON
import Jute

/// Something that is wrong with the ensemble, and what an administrator can do about it. The
/// dashboard and `aviary status` show these texts.
struct Advice: Equatable, Sendable, JSONWritable {
    /// Nil if the whole ensemble is affected.
    var member: PeerID?
    /// Whether clients are affected now, or data are in danger.
    var isCritical = false
    var problem: String
    var action: String

    func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("member", member)
            json.member("severity", isCritical ? "critical" : "warning")
            json.member("problem", problem)
            json.member("action", action)
        }
    }
}

extension ClusterMember {
    /// Such a member gets no other advice, because much of that needs a restart.
    fileprivate var hasLostFiles: Bool { alarms.contains(Alarm.filesLost.rawValue) }
}

extension ClusterView {
    /// The critical problems come first.
    var advice: [Advice] {
        let all =
            findings.filter(\.kind.isCritical).map(\.advice) + [leaderAdvice].compactMap(\.self)
            + members.filter { !$0.isForeign }.flatMap(advice(for:))
        return all.filter(\.isCritical) + all.filter { !$0.isCritical }
    }

    /// The findings that do no harm yet. Programs take any `advice` for a present problem.
    var notices: [Advice] {
        let ofSetUp =
            remarks.map { $1.advice(for: $0) }
            + findings.filter { !$0.kind.isCritical }.map(\.advice)
        let ofClients = clientNotices.map { $0.advice(keyRetentionMs: keyRetentionMs) }
        let rewriting: [PeerID?] = members.filter(\.hasLostFiles).map(\.id)
        return (ofSetUp + ofClients + historyNotices).filter { !rewriting.contains($0.member) }
    }

    private var historyNotices: [Advice] {
        members.filter { !$0.isForeign && !$0.isRemoved }.flatMap {
            $0.history?.notices(for: $0.id) ?? []
        }
    }

    private func leaderLinkAdvice(of node: String) -> String {
        """
        Check the firewalls between \(node) and the leader, for the quorum, election and HTTP ports. \
        If they are open, check the MTU: the network may drop large packets. `aviary members lead` \
        can move the leadership to a node that reaches all.
        """
    }

    private var hasOneVoter: Bool { members.count(where: \.isVoter) == 1 }

    private var leaderAdvice: Advice? {
        if isHealthy { return nil }
        if isElecting {
            return Advice(
                problem: "An election has just begun, and writes wait for its end.",
                action: "Look again in a few seconds.")
        }
        if members.contains(where: { $0.role == "follower" && $0.phase == "broadcast" }) {
            return Advice(
                isCritical: true,
                problem: """
                    This node has no leader, so its writes fail. Other members still follow one.
                    """,
                action: leaderLinkAdvice(of: "this node"))
        }
        let voters = members.filter(\.isVoter)
        if hasOneVoter, voters.first?.isUp == true {
            return Advice(
                isCritical: true, problem: "The only voter does not lead, so writes fail.",
                action: "Follow the advice for its alarms. If it has none, read its log.")
        }
        let running = voters.count { $0.role != "down" }
        guard running == voters.count else {
            return Advice(
                isCritical: true,
                problem: """
                    There is no leader, so writes fail. This node reaches \(running) of \
                    \(voters.count) voters.
                    """,
                action: """
                    Start the missing nodes, or repair the network: check the firewalls and the MTU. \
                    If their data are gone, follow docs/operations/recovery.md.
                    """)
        }
        return Advice(
            isCritical: true,
            problem: "There is no leader, so writes fail. All voters are running.",
            action: """
                An election takes a few seconds at most. If it lasts, read the nodes' logs, and check \
                the firewalls and the MTU. If you have added new nodes to one that has data, see "Special cases" in docs/appendices/by-hand.md. If half of \
                the voters have lost their data, see "Disaster recovery: a majority is lost" in docs/operations/recovery.md.
                """)
    }

    private func advice(for member: ClusterMember) -> [Advice] {
        let node = "Node \(member.id)"
        let alarms = member.hasLostFiles ? [.filesLost] : member.alarms.compactMap(Alarm.init)
        var found = alarms.map {
            $0.advice(
                node, isTreeFull: member.setUp?.isTreeFull == true,
                isOnlyVoter: member.isVoter && hasOneVoter)
        }
        if member.isRemoved {
            found.append(
                Advice(problem: "\(node) was removed, but still runs.", action: "Stop it."))
        } else if isElecting, member.failure == nil {
            // Members report to each other once there is a leader.
        } else if member.lacksReport, member.failure == nil {
            let action =
                isHealthy
                ? "That is normal for a few seconds after its start. Otherwise only some of its "
                    + "messages arrive. \(leaderLinkAdvice(of: "that node"))"
                : "It reports when there is a leader. If it lasts, read the node's log."
            found.append(
                Advice(
                    problem: "\(node) is running, but has not reported its state.", action: action))
        } else if member.role == "down" || member.failure != nil {
            var advice = member.failure.advice(node)
            if isHealthy, member.isVoter, failureTolerance == 0 {
                advice.problem += " If another voter fails, writes stop."
            }
            found.append(advice)
        } else if let leader,
            let advice = progressAdvice(for: member, leader: leader, hasAlarm: !found.isEmpty)
        {
            found.append(advice)
        }
        for index in found.indices { found[index].member = member.id }
        return found
    }

    /// Why a running member does not keep up with the leader. An alarm explains why it has not joined.
    private func progressAdvice(for member: ClusterMember, leader: PeerID, hasAlarm: Bool)
        -> Advice?
    {
        let node = "Node \(member.id)"
        let phase = member.phase ?? "broadcast"
        if phase == "broadcast" {
            guard member.isLeftBehind else { return nil }
            return Advice(
                problem: """
                    \(node) is far behind: its values are at least \((member.lagMs ?? 0) / 1_000) s \
                    old. It is not ready, and the quorum goes on without it.
                    """,
                action: """
                    Check its disk, its CPU, and the bandwidth from the leader. A restart would put it \
                    further behind.
                    """)
        }
        if hasAlarm { return nil }
        if member.unheard.contains(leader) {
            return Advice(
                problem:
                    "\(node) cannot reach the leader, node \(leader), and may serve old values.",
                action: leaderLinkAdvice(of: "that node"))
        }
        return Advice(
            problem: "\(node) is joining the ensemble, and may serve old values.",
            action: phase == "synchronization"
                ? "Wait. A large state takes minutes. If it lasts, read the node's log."
                : "That takes a few seconds. If it lasts, read the node's log. "
                    + leaderLinkAdvice(of: "that node"))
    }
}

extension PeerFailure? {
    fileprivate func advice(_ node: String) -> Advice {
        switch self {
        case .gone:
            Advice(
                problem: "\(node) is not running, or has not opened its ports.",
                action:
                    "Start it. It gets the writes that it has missed by itself. If its process runs, it may have lost its data: `aviary status` on its machine says what to do. If it is gone for good, see docs/operations/members.md."
            )
        case .silent, nil:
            Advice(
                problem: "\(node) does not answer.",
                action: "Check that its machine and its process run, and that its network works.")
        case .cut:
            Advice(
                problem: "\(node) is running, but the node that you asked cannot reach it.",
                action: "Check the network and the firewalls between these two nodes.")
        case .oneWay:
            Advice(
                problem: "\(node) can be reached in only one direction.",
                action: "Check the firewalls on both sides, for the quorum and election ports.")
        }
    }
}

extension Alarm {
    fileprivate func advice(_ node: String, isTreeFull: Bool, isOnlyVoter: Bool) -> Advice {
        let (isCritical, problem, action) =
            switch self {
            case .held:
                (
                    true, "is held, because joining would discard data.",
                    "Run `aviary recovery` on its machine or in its pod, and decide; see docs/operations/recovery.md."
                )
            case .noSpace where isTreeFull:
                (
                    true,
                    "has a full tree, and refuses new data. The tree may use a quarter of its memory.",
                    MemberSetUp.Remark.freeSpaceInTree + " Reads and deletes still work."
                )
            case .noSpace:
                (
                    true,
                    "has no room on its disk, and refuses new data.",
                    "Delete znodes, give it more room, or move its folder aviary-detached away. "
                        + "Reads and deletes still work."
                )
            case .diskFailed:
                (
                    true, "could not write to its disk, and has left the ensemble.",
                    "Check or replace the disk, then start the node again."
                )
            case .filesLost:
                (
                    true, "has left the ensemble, because its files were deleted while it ran.",
                    "Do not restart it: its memory may have the only copy of the data. Make room on its disk, but leave its folders version-2 and aviary-new alone. It then writes the data again, and comes back by itself. If this lasts, its log says why."
                )
            case .digestMismatch, .digestDiffers:
                (
                    true, "may have other data than the other nodes.",
                    "A quorum repairs this by itself. If it happens again, test the node's memory."
                )
            case .lostData where isOnlyVoter:
                (
                    true, "has lost a part of its data, and no other voter has them.",
                    #"Stop it, and restore it with `aviary restore`, or with `aviary data restore` if it was set up by hand. See "Disaster recovery: a majority is lost" in docs/operations/recovery.md."#
                )
            case .lostData:
                (
                    false, "has lost a part of its data, and needs a leader to get them back.",
                    "Keep the other nodes running, and check this node's disk."
                )
            case .stranger:
                (
                    false, "sees a member that has the data of another ensemble.",
                    "Check that member's dataDir and its server lines."
                )
            case .diskLow:
                (
                    false, "has little room on its disk.",
                    "Free some space, or lower history.retention.bytes."
                )
            case .slowDisk:
                (
                    false, "has a slow disk, which can delay writes.",
                    "Look for other programs that use this disk, or give the log its own disk."
                )
            case .clockJump:
                (
                    false, "has a clock that has jumped. Znodes with a TTL may end early or late.",
                    "Let NTP adjust the clock gradually."
                )
            case .clockSkew:
                (
                    false, "has a clock that differs from the others by more than a second.",
                    "Run NTP on all machines."
                )
            case .backupFailed:
                (
                    false, "could not make its last backup in time.",
                    "Check that backup.directory exists, is writable (systemd: ReadWritePaths) and has room."
                )
            case .historyLost:
                (
                    false, "has lost a part of its history. Present values are not affected.",
                    "Wait: it asks the other nodes. If it happens again, check its disk."
                )
            }
        return Advice(isCritical: isCritical, problem: "\(node) \(problem)", action: action)
    }
}

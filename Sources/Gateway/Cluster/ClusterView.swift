import JSON
import Jute
import Node
import Zab

/// What this node knows about the ensemble at one moment.
struct ClusterView: Equatable, Sendable {
    /// The name of the ensemble; nil while it has none.
    var id: String?
    var epoch: Epoch
    var leader: PeerID?
    var zxid: Zxid
    var members: [ClusterMember]
    var quorum: QuorumVerifier
    var alarms: [String]
    /// The history of this node begins after this zxid.
    var historyFloor = Zxid.zero
    /// Whether this node is healthy, and if not, why.
    var recovery: RecoveryView

    /// Whether there is a leader. A leader always has a quorum, because a leader that loses its
    /// quorum stops leading.
    var isHealthy: Bool { leader != nil }

    /// How many more voters can fail while the ensemble keeps its quorum. In a hierarchical quorum
    /// some voters have more weight than others, so this is the number for the worst case.
    var failureTolerance: Int {
        let live = Set(members.filter { $0.isVoter && $0.takesPart }.map(\.id))
        return isHealthy ? quorum.failureTolerance(of: live) : 0
    }

    /// A weak entity tag. It does not depend on zxids, so it changes only when something happens
    /// that a waiting client wants to know.
    var tag: EntityTag {
        var text = "\(id ?? "")|\(epoch)|\(leader ?? -1)|\(isHealthy)|\(alarms)|\(recovery)"
        for member in members {
            text += "|\(member.id) \(member.role) \(member.phase ?? "") \(member.alarms)"
            text += " \(member.isUp) \(member.failure?.rawValue ?? "")"
        }
        let digits = Digest.sha256(Array(text.utf8)).hexadecimal.utf8.prefix(16)
        return EntityTag(opaque: Array(digits), isWeak: true)
    }

    var json: [UInt8] {
        let leaderZxid = members.first { $0.id == leader }?.zxid ?? (isHealthy ? zxid : nil)
        return JSONWriter.object(reserving: 512 + 384 * members.count) { json in
            json.member("id", id)
            json.member("epoch", epoch)
            json.member("leader", leader)
            json.member("zxid", zxid)
            json.member("healthy", isHealthy)
            json.member("failureTolerance", failureTolerance)
            json.objects("members", members) { $1.write(to: &$0, leaderZxid: leaderZxid) }
            json.object("history") { json in
                json.member("oldest", historyFloor)
            }
            json.member("alarms", alarms)
            json.member("recovery", recovery)
        }
    }
}

/// The state of the cluster, ready to be sent to clients.
struct ClusterState: Sendable {
    let view: ClusterView
    let tag: EntityTag
    let json: [UInt8]
    /// When the node began to make this state.
    let time: ContinuousClock.Instant
}

extension ClusterMember {
    fileprivate func write(to json: inout JSONWriter, leaderZxid: Zxid?) {
        json.member("id", id)
        json.member("role", role)
        json.member("phase", phase)
        json.member("zxid", zxid)
        json.member("lag", lag(behind: leaderZxid))
        json.member("lastContactMs", lastContactMs)
        json.member("up", isUp)
        json.member("failure", failure?.rawValue)
        json.member("disk", disk)
        json.member("version", version)
        json.object("addresses") { json in
            json.member("http", httpAddress)
            json.member("quorum", quorumAddress)
            json.member("election", electionAddress)
        }
        json.member("alarms", alarms)
    }
}

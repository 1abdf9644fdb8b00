import JSON
package import Jute
import Zab

/// What another member reports about itself in `/v1/node`.
package struct PeerReport: Equatable, Sendable {
    package var role: String
    package var phase: String
    package var zxid: Zxid
    package var isSynchronized: Bool
    package var epoch: Epoch?
    /// See `ReplicationLag`.
    package var lag: Duration?
    package var isLeftBehind: Bool = false
    package var version: String
    package var alarms: [String]
    package var history: HistoryReport?
    /// The member has the whole history after this zxid.
    package var historyFloor: Zxid? { history?.floor }
    /// The digests of the member's state, by zxid.
    package var digests: [Zxid: UInt64] = [:]
    /// If the member leads: the last transaction that each active learner has acknowledged.
    package var acknowledged: [PeerID: Zxid] = [:]
    /// What the member reports about other members.
    package var peers: [PeerID: Peer] = [:]
    /// The member's wall clock, as the time since 1970.
    package var time: Duration?
    package var disk: DiskSpace?
    package var traffic: RequestRates?
    package var process: ProcessUsage?
    package var wouldLose: PendingLoss?
    /// The name of the ensemble in its data; nil if it has none yet.
    package var ensemble: String?
    package var setUp: MemberSetUp?
    /// The random id of the member's process; nil if it runs 0.9.
    package var instance: String?
    /// How many polls of other members this process has begun.
    package var polls: Int64?
    /// The host and the election port in the member's own line.
    package var electionAddress: String?

    /// What a member reports about a third member.
    package struct Peer: Equatable, Sendable {
        package var isUp: Bool
        package var failure: String?
        /// How long ago the member last received anything from the third member.
        package var lastContact: Duration?
        /// The members from which the third member receives messages, and how long ago it last
        /// received one. The third member has reported this itself.
        package var hears: [PeerID: Duration] = [:]
        /// The third member's process that has answered the last poll, and the number of that poll.
        package var instance: String?
        package var poll: Int64?
        /// Where the third member is listed, if the members were changed at run time.
        package var electionAddress: String?
    }

    /// Parses a report. Nil if the report does not come from member `peer`. This happens if another
    /// server now uses that member's address.
    package init?(_ body: [UInt8], of peer: PeerID) {
        guard case .object(let object)? = try? JSONParser.parse(body),
            object["id"] == .integer(peer),
            let role = object["role"]?.text, Status.Role(rawValue: role) != nil,
            let phase = object["phase"]?.text, Status.Phase(rawValue: phase) != nil,
            let zxid = object["zxid"]?.text.flatMap(Zxid.init(parsing:)),
            case .bool(let isSynchronized)? = object["synchronized"],
            let version = object["version"]?.text, case .array(let alarms)? = object["alarms"]
        else { return nil }
        self.role = role
        self.phase = phase
        self.zxid = zxid
        self.isSynchronized = isSynchronized
        lag = PeerReport.duration(object["lagMs"])
        isLeftBehind = object["behind"] == .bool(true)
        epoch = object["epoch"]?.figure
        self.version = version
        self.alarms = alarms.compactMap(\.text)
        if case .object(let told)? = object["digests"] {
            for member in told.members {
                guard let zxid = Zxid(parsing: String(decoding: member.key, as: UTF8.self)),
                    let digest = member.value.text.flatMap({ UInt64($0, radix: 16) })
                else { continue }
                digests[zxid] = digest
            }
        }
        history = HistoryReport(object["history"])
        traffic = RequestRates(object["traffic"])
        process = ProcessUsage(object["process"])
        wouldLose = PendingLoss(object["wouldLose"])
        ensemble = object["ensemble"]?.text
        setUp = MemberSetUp(object["setUp"])
        instance = object["instance"]?.text
        polls = object["polls"]?.figure
        electionAddress = object["electionAddress"]?.text
        time = PeerReport.duration(object["time"])
        if let total = object["disk"]?["totalBytes"]?.figure,
            let free = object["disk"]?["freeBytes"]?.figure
        {
            disk = DiskSpace(totalBytes: total, freeBytes: free)
        }
        for learner in object["learners"]?.array ?? [] where learner["active"] == .bool(true) {
            guard let id = learner["id"]?.integer else { continue }
            acknowledged[id] = learner["acknowledged"]?.text.flatMap(Zxid.init(parsing:))
        }
        for other in object["peers"]?.array ?? [] {
            guard let id = other["id"]?.integer, case .bool(let isUp)? = other["up"] else {
                continue
            }
            var told = Peer(isUp: isUp, failure: other["failure"]?.text)
            told.lastContact = PeerReport.duration(other["lastContactMs"])
            (told.instance, told.poll) = (other["instance"]?.text, other["poll"]?.figure)
            told.electionAddress = other["electionAddress"]?.text
            for heard in other["hears"]?.array ?? [] {
                guard let id = heard["id"]?.integer else { continue }
                told.hears[id] = PeerReport.duration(heard["lastContactMs"])
            }
            peers[id] = told
        }
    }

    /// What the member has found under a number; nil if its version does not tell.
    package func sighting(of member: PeerID) -> CopyCheck.Sighting? {
        guard let instance, let polls else { return nil }
        let found = peers[member].flatMap { told in
            told.instance.flatMap { process in told.poll.map { (process: process, poll: $0) } }
        }
        return CopyCheck.Sighting(reporter: instance, polls: polls, found: found)
    }

    /// Whether the member reported as the leader of this ensemble, before another member took over.
    package func isFromEarlierLeader(of name: String?, than currentEpoch: Epoch) -> Bool {
        role == "leader" && ensemble == name && epoch.map { $0 < currentEpoch } == true
    }

    private static func duration(_ value: JSONValue?) -> Duration? {
        value?.figure.map { .milliseconds($0) }
    }
}

/// What a member publishes about itself in `/aviary/nodes/<id>`. This znode is an ephemeral of the
/// member's own session.
package struct NodeAnnouncement: Equatable, Sendable {
    /// `host:port`.
    package var http: String
    package var hasTLS: Bool
    package var version: String?
    /// Nil unless `idempotency.retention` is below its default.
    package var keyRetentionMs: Int64?

    package init?(_ data: [UInt8]) {
        guard case .object(let object)? = try? JSONParser.parse(data),
            let http = object["http"]?.text, NodeAnnouncement.isAddress(http)
        else { return nil }
        self.http = http
        hasTLS = object["tls"] == .bool(true)
        version = object["version"]?.text
        keyRetentionMs = object["keyRetentionMs"]?.figure
    }

    /// Whether the text is only a host and a port. Other text could make a URL lead to a different
    /// server or path.
    private static func isAddress(_ text: String) -> Bool {
        guard let colon = text.utf8.lastIndex(of: UInt8(ascii: ":")),
            let port = UInt16(text[text.index(after: colon)...]), port > 0
        else { return false }
        return text[..<colon].allSatisfy { character in
            character.isASCII && (character.isLetter || character.isNumber)
                || ".-_[]:%".contains(character)
        }
    }
}

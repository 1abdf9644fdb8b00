package import JSON

/// What a member reports about its own configuration and files.
package struct MemberSetUp: Equatable, Sendable, JSONWritable {
    package enum Fault: String, CaseIterable, Sendable {
        /// With an empty data directory, the member would begin an ensemble of its own.
        case startsAlone = "starts-alone"
        /// A line `server.N` has another address than the saved members, which count.
        case linesIgnored = "lines-ignored"
        case certificateUnused = "certificate-unused"
        case tokensWrong = "tokens-wrong"
        case tokensUnreadable = "tokens-unreadable"
        case issuerFails = "issuer-fails"
    }

    /// Something that the administrator should know, and that needs a detail.
    package struct Remark: Equatable, Sendable {
        package let kind: Kind
        package let detail: String

        package init(_ kind: Kind, _ detail: String = "") {
            self.kind = kind
            self.detail = detail
        }

        /// The comments say what the detail is. A path is quoted for a shell.
        package enum Kind: String, CaseIterable, Sendable {
            /// The folder.
            case writesSetAside = "writes-set-aside"
            /// The file.
            case backupAhead = "backup-ahead"
            /// How many backups fit, as in "5 of 24".
            case backupsGiveWay = "backups-give-way", backupsFillDisk = "backups-fill-disk"
            /// The percentage of the tree's limit.
            case treeNearlyFull = "tree-nearly-full"
            case webCertificateUnused = "web-certificate-unused"
            case secretDiffers = "secret-differs"
            /// The host.
            case declaredNoMember = "declared-no-member"
            /// The member's number.
            case memberNotDeclared = "member-not-declared"
        }
    }

    package var remarks: [Remark] = []
    package var clientNotices: [ClientNotice] = []
    package var faults: Set<Fault> = []
    /// When its first certificate ends, in milliseconds since 1970; nil without TLS.
    package var certificateEnd: Int64?
    /// When the CA certificate of a managed member ends. `certificateEnd` is never later.
    package var authorityEnd: Int64?
    /// Equal on members whose `http.tokens` give the same rights; nil if it is unknown.
    package var tokensDigest: String?
    /// The origins of `http.web.hosts`.
    package var webURLs: [String] = []
    package var makesBackups: Bool = false
    /// The setting `cluster.preferredLeader`.
    package var isPreferredLeader: Bool = false
    /// Whether it is a managed member that has not finished its join.
    package var isJoining: Bool = false
    /// The ports of other members that it has tried. Nil unless it is a managed member.
    package var ports: PortReport?
    /// Whether it refuses new data because of the tree's size.
    package var isTreeFull: Bool = false

    package init() {}

    /// Reports how full the tree is. From 80 %, that is a remark, until the alarm `no-space` takes over.
    package mutating func recordTreeUsage(usedPercent: Int, isFull: Bool) {
        isTreeFull = isFull
        if usedPercent >= 80, !isFull { remarks.append(Remark(.treeNearlyFull, "\(usedPercent)")) }
    }

    /// Reads what `write` has written.
    init?(_ json: JSONValue?) {
        guard let names = json?["faults"]?.array else { return nil }
        faults = Set(names.compactMap(\.text).compactMap(Fault.init))
        remarks = (json?["remarks"]?.array ?? []).compactMap { remark in
            remark["kind"]?.text.flatMap(Remark.Kind.init).map {
                Remark($0, remark["detail"]?.string ?? "")
            }
        }
        clientNotices = (json?["clientNotices"]?.array ?? []).compactMap(ClientNotice.init)
        certificateEnd = json?["certificateEnd"]?.figure
        authorityEnd = json?["authorityEnd"]?.figure
        tokensDigest = json?["tokensDigest"]?.text
        webURLs = (json?["web"]?.array ?? []).compactMap(\.text).filter(Self.isWebURL)
        makesBackups = json?["makesBackups"] == .bool(true)
        isPreferredLeader = json?["preferredLeader"] == .bool(true)
        isJoining = json?["joining"] == .bool(true)
        ports = json?["ports"].map(PortReport.init)
        isTreeFull = json?["treeFull"] == .bool(true)
    }

    /// Such a URL goes into the dashboard's Content Security Policy, so it must be only an origin.
    private static func isWebURL(_ text: String) -> Bool {
        let scheme = "https://"
        return text.hasPrefix(scheme)
            && text.dropFirst(scheme.count).allSatisfy {
                $0.isASCII && ($0.isLetter || $0.isNumber) || ".-_:".contains($0)
            }
    }

    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("faults", faults.map(\.rawValue).sorted())
            json.objects("remarks", elements: remarks) { json, remark in
                json.member("kind", remark.kind.rawValue)
                json.member("detail", remark.detail)
            }
            json.member("clientNotices", clientNotices)
            json.member("certificateEnd", certificateEnd)
            json.member("authorityEnd", ifPresent: authorityEnd)
            json.member("tokensDigest", tokensDigest)
            json.member("web", webURLs)
            json.member("makesBackups", makesBackups)
            json.member("preferredLeader", isPreferredLeader)
            json.member("joining", isJoining)
            json.member("ports", ifPresent: ports)
            json.member("treeFull", isTreeFull)
        }
    }
}

import Jute

/// A mistake in the set-up of the ensemble. Most of them harm only later, such as at the next start.
///
/// - Source: docs/operations/monitoring.md, "Mistakes in the set-up".
package struct Finding: Equatable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case otherEnsemble = "other-ensemble"
        case certificateExpired = "certificate-expired"
        case startsAlone = "starts-alone"
        case linesIgnored = "lines-ignored"
        case refusesHTTP = "refuses-http"
        case portClosed = "port-closed"
        case shedsConnections = "sheds-connections"
        case certificateExpires = "certificate-expires"
        case certificateUnused = "certificate-unused"
        case tokensWrong = "tokens-wrong"
        case tokensUnreadable = "tokens-unreadable"
        case issuerFails = "issuer-fails"
        case tokensDiffer = "tokens-differ"
        case noBackups = "no-backups"

        var isCritical: Bool { self == .otherEnsemble || self == .certificateExpired }
    }

    package let kind: Kind
    /// Nil if the whole ensemble is affected.
    var member: PeerID?
    /// The part of the text that varies.
    var detail: String = ""
    /// Whether the certificate that ends is that of a managed CA.
    var isOfAuthority: Bool = false
}

extension ClusterView {
    /// - Parameters:
    ///   - now: Milliseconds since 1970.
    ///   - expectsBackups: The setting `backup.expected`.
    /// - Returns: What the reports of the running members show.
    package func collectFindings(now: Int64, expectsBackups: Bool) -> [Finding] {
        let own = members.filter { !$0.isForeign && !$0.isRemoved && $0.role != "down" }
        var found = members.flatMap { collectFindings($0, now: now) }
        found += members.compactMap { closedPortsFinding(of: $0, seenBy: own) }
        found += own.filter { $0.traffic?.isShedding == true }.map {
            Finding(kind: .shedsConnections, member: $0.id)
        }
        let groups = Dictionary(grouping: own, by: \.setUp?.tokensDigest).filter { $0.key != nil }
        if groups.count > 1 {
            let lists = groups.values.map { $0.map { "\($0.id)" }.joined(separator: " and ") }
            found.append(
                Finding(kind: .tokensDiffer, detail: lists.sorted().joined(separator: "; ")))
        }
        if expectsBackups, isHealthy, !own.contains(where: \.mayMakeBackups) {
            found.append(Finding(kind: .noBackups))
        }
        return found
    }

    private func closedPortsFinding(of member: ClusterMember, seenBy others: [ClusterMember])
        -> Finding?
    {
        // A frozen member has other advice.
        guard member.failure != .silent, member.failure != .gone else { return nil }
        let addresses: [String?] = [member.quorumAddress, member.electionAddress]
        let closed = addresses.compactMap(\.self).filter { address in
            others.contains { $0.setUp?.ports?.closed.contains(address) == true }
        }
        return closed.isEmpty
            ? nil
            : Finding(
                kind: .portClosed, member: member.id, detail: closed.joined(separator: " and "))
    }

    private func collectFindings(_ member: ClusterMember, now: Int64) -> [Finding] {
        if member.isForeign { return [Finding(kind: .otherEnsemble, member: member.id)] }
        if member.refusesHTTP { return [Finding(kind: .refusesHTTP, member: member.id)] }
        guard let setUp = member.setUp, !member.isRemoved else { return [] }
        let hasOtherVoters = members.contains { $0.isVoter && $0.id != member.id }
        var found = MemberSetUp.Fault.allCases.filter(setUp.faults.contains).compactMap {
            fault -> Finding.Kind? in
            switch fault {
            case .startsAlone: hasOtherVoters ? .startsAlone : nil
            case .linesIgnored: isHealthy ? nil : .linesIgnored
            case .certificateUnused: .certificateUnused
            case .tokensWrong: .tokensWrong
            case .tokensUnreadable: .tokensUnreadable
            case .issuerFails: .issuerFails
            }
        }.map { Finding(kind: $0, member: member.id) }
        if let end = setUp.certificateEnd, case let days = (end - now) / 86_400_000, days < 30 {
            found.append(
                Finding(
                    kind: end <= now ? .certificateExpired : .certificateExpires, member: member.id,
                    detail: days < 1 ? "a day" : "\(days + 1) days",
                    isOfAuthority: end == setUp.authorityEnd))
        }
        return found
    }
}

extension ClusterMember {
    /// A ZooKeeper server has no version here, and makes none.
    fileprivate var mayMakeBackups: Bool { setUp?.makesBackups ?? (version != nil || refusesHTTP) }
}

extension Finding {
    var advice: Advice {
        let node = "Node \(member ?? 0)"
        let certificate = isOfAuthority ? "CA certificate" : "certificate"
        let renewal =
            isOfAuthority
            ? #"Nodes cannot renew it. With cluster.ca, put a new certificate for the same key into that secret. Otherwise see "Replacing a managed CA" in docs/operations/security.md."#
            : "A managed node logs why it cannot renew. For others, run `aviary certificates FOLDER --renew`, and copy the new file; see docs/appendices/by-hand.md. An http.web.certificate is renewed by its own tool, such as certbot."
        let check = "Run `aviary config check` there, and correct the file. No restart is needed."
        let (problem, action) =
            switch kind {
            case .otherEnsemble:
                (
                    "\(node) belongs to another ensemble. Its clients get other data and other locks.",
                    #"Stop it now. Then follow "A lost data directory" in docs/appendices/by-hand.md."#
                )
            case .startsAlone:
                (
                    "\(node) would begin a new, empty ensemble if it lost its data directory.",
                    "Give its configuration the line reconfigEnabled=true and no line server.N, and restart it."
                )
            case .linesIgnored:
                (
                    "\(node) calls the addresses that it has saved, and not those in its lines server.N.",
                    #"See "Changing an address" in docs/appendices/by-hand.md."#
                )
            case .refusesHTTP:
                (
                    "\(node) is running, but refuses HTTP at its address. Its role is not certain.",
                    "Restart it if its IP address has changed. Otherwise check http.address and the firewall."
                )
            case .portClosed:
                (
                    "\(node) is running, but another member cannot connect to \(detail). Elections need that.",
                    "Open the firewall, and check that all members know this name. A new member observes until then."
                )
            case .shedsConnections:
                (
                    "\(node) has closed new connections in the last minute, because it was behind with TLS handshakes.",
                    "This is normal when a large fleet reconnects. If it lasts, give the node more CPU, or let clients keep their connections."
                )
            case .certificateExpired:
                ("\(node) has an expired \(certificate), so new connections fail.", renewal)
            case .certificateExpires:
                ("\(node) has a \(certificate) that ends within \(detail).", renewal)
            case .certificateUnused:
                (
                    "\(node) cannot use its changed TLS files. The earlier ones work until it stops.",
                    check
                )
            case .tokensWrong:
                ("\(node) has a wrong line in http.tokens, and would not start again.", check)
            case .tokensUnreadable:
                (
                    "\(node) cannot read http.tokens. Revoked tokens still work, and it would not start again.",
                    check
                )
            case .issuerFails:
                (
                    "\(node) cannot fetch the keys of an issuer. Tokens with the stored keys still work.",
                    "Its log names the issuer and the cause."
                )
            case .tokensDiffer:
                (
                    "The files http.tokens differ (nodes \(detail)). A revoked token may still work.",
                    "Copy the right file to all nodes."
                )
            case .noBackups:
                (
                    "No running member makes scheduled backups.",
                    "Set backup.directory; see docs/operations/backup.md. If you make backups in another way, set backup.expected=false."
                )
            }
        return Advice(member: member, isCritical: kind.isCritical, problem: problem, action: action)
    }
}

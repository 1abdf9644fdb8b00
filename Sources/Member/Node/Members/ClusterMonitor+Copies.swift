import Basics
import Jute
import Monitoring
import NodeCore
import PeerTransport
import Replica
import Synchronization
import Zab
import ZnodeTree

// Whether another process runs under this node's number. See `CopyCheck`.
extension ClusterMonitor {
    /// Judges the last reports of the others.
    package var isCopy: Bool { verdict(on: provenReports) == .copy }

    /// Asks the other members before this node opens its ports. Waits only while they report another
    /// process, for at most five seconds.
    package func isCopyAtStart() async -> Bool {
        let end = ContinuousClock.now + .seconds(5)
        var asked = addresses
        while !asked.isEmpty, .now < end {
            let verdicts = await reports(of: asked).map { ($0, verdict(on: [$0: $1])) }
            if verdicts.contains(where: { $1 == .copy }) { return true }
            asked = asked.filter { id, _ in verdicts.contains { $0 == (id, .undecided) } }
            guard !asked.isEmpty, await SharedTimer.sleep(for: .milliseconds(50)) else { break }
        }
        return false
    }

    private func reports(of addresses: [PeerID: String]) async -> [PeerID: PeerReport] {
        await withTaskGroup(of: (PeerID, PeerReport?).self) { group in
            for (id, url) in addresses {
                group.addTask { [client] in
                    var request = PeerRequest("/v1/node")
                    request.timeout = .seconds(1)
                    guard case .body(let body) = await client.ask(request, of: id, at: url) else {
                        return (id, nil)
                    }
                    return (id, PeerReport(body, of: id))
                }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    private func verdict(on reports: [PeerID: PeerReport]) -> CopyCheck.Verdict {
        let status = node.status
        let members = status.membership
        guard let ensemble = node.served.lineage?.name, let listed = members[node.id] else {
            return .noOther
        }
        let own = listed.electionAddress.description
        // It listens at another address than the members list, and ends for that reason.
        if status.own?.hasSameElectionAddress(as: listed) == false { return .noOther }
        return reports.compactMap { id, report in
            // The members have given this number to another address. The protocol tells this node so.
            guard report.peers[node.id]?.electionAddress ?? own == own else { return nil }
            // A copy of all members at other addresses first finds the announcements of its original.
            guard report.ensemble == ensemble, let listed = members[id],
                report.isFrom(listed), let sighting = report.sighting(of: node.id)
            else { return nil }
            return copyCheck.withLock { $0.judge(sighting, from: id) }
        }.max() ?? .noOther
    }
}

extension PeerReport {
    /// A copy can announce an HTTP address of its own, and so attract the polls.
    func isFrom(_ listed: Server) -> Bool {
        // A server's own line may name all addresses of its machine.
        [listed.host, "0.0.0.0", "::"].contains {
            HostPort(host: $0, port: listed.electionPort).description == electionAddress
        }
    }
}

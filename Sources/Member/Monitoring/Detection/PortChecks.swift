package import Basics
package import JSON
package import Jute
package import Zab

/// The ports of running members that one member has tried, as `host:port`.
package struct PortReport: Equatable, Sendable, JSONWritable {
    package var reached: Set<String> = []
    package var closed: Set<String> = []

    package init() {}

    init(_ json: JSONValue) {
        reached = Set(json[all: "reached"].compactMap(\.text))
        closed = Set(json[all: "closed"].compactMap(\.text))
    }

    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("reached", reached.sorted())
            json.member("closed", closed.sorted())
        }
    }

    /// The ports of a new member that keep it from voting.
    ///
    /// - Parameters:
    ///   - server: The new member.
    ///   - reports: One for each voter that answers; nil for a voter whose version tries no ports.
    /// - Returns: The addresses that a voter has not reached.
    package static func unreachablePorts(of server: Server, by reports: [PortReport?]) -> [String] {
        ["\(server.quorumAddress)", "\(server.electionAddress)"].filter { address in
            reports.contains { $0?.reached.contains(address) == false }
        }
    }
}

/// Decides when a managed member tries which ports of the others, and remembers the results.
package struct PortChecks: Sendable {
    private struct Check {
        let address: HostPort
        let isRunning: Bool
        var dueAt: Milliseconds = .min
        /// The failures since the last success; nil before the first try.
        var failures: Int?
    }

    private var checks: [String: Check] = [:]

    /// A member that starts or stops causes a failure or two.
    private static let failuresOfClosedPort: Int = 3

    package init() {}

    /// The addresses to try now. A member that seems down is tried too, because it may refuse this
    /// node, or belong to a restored ensemble.
    package mutating func dueAddresses(
        among others: [Server], running: Set<PeerID>, now: Milliseconds
    )
        -> [HostPort]
    {
        let earlier = exchange(&checks, with: [:])
        for server in others {
            let isRunning = running.contains(server.id)
            // A follower does not listen on its quorum port.
            let quorum = server.role == .observer && isRunning ? [server.quorumAddress] : []
            for address in quorum + [server.electionAddress] {
                let known = earlier["\(address)"]
                checks["\(address)"] =
                    known?.isRunning == isRunning
                    ? known : Check(address: address, isRunning: isRunning)
            }
        }
        return checks.sorted { $0.key < $1.key }.filter { $0.value.dueAt <= now }.map(
            \.value.address)
    }

    package mutating func recordResult(_ address: HostPort, isReached: Bool, now: Milliseconds) {
        guard var check = checks["\(address)"] else { return }
        check.failures = isReached ? 0 : (check.failures ?? 0) + 1
        check.dueAt = now + (isReached && check.isRunning ? 60_000 : 1_000)
        checks["\(address)"] = check
    }

    package var report: PortReport {
        var report = PortReport()
        for (address, check) in checks where check.isRunning {
            if check.failures == 0 { report.reached.insert(address) }
            if check.failures ?? 0 >= Self.failuresOfClosedPort { report.closed.insert(address) }
        }
        return report
    }
}

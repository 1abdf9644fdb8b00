import Basics
package import Monitoring
import Node
import Zab

extension Configuration {
    /// Whether this node would elect itself if its data directory were empty.
    var startsAloneWhenEmpty: Bool {
        if ensemble.isManaged { return false }
        // Without lines, only the key itself keeps a node from starting as a single one.
        return usesSavedMembers
            ? texts["reconfigEnabled"] == nil : members.voters.allSatisfy { $0 == myID }
    }

    /// An ensemble on loopback is only for trying things out.
    package var expectsBackups: Bool {
        backup.isExpected
            && (!http.address.isLoopback
                || members.servers.contains { !$0.quorumAddress.isLoopback })
    }

    /// This member's report, with what `SecurityFiles` knows of its files.
    package func setUpReport(adding files: MemberSetUp) -> MemberSetUp {
        var setUp = files
        setUp.webURLs = http.web.urls(port: http.address.port)
        setUp.makesBackups = backup.directory != nil
        setUp.isPreferredLeader = ensemble.isPreferredLeader
        if startsAloneWhenEmpty { setUp.faults.insert(.startsAlone) }
        if hasIgnoredLines { setUp.faults.insert(.linesIgnored) }
        return setUp
    }
}

import Jute
package import Settings
import Storage
import Text
import Zab

/// Whether a member's data are still on the machine that the ensemble knows, and what to do if not.
enum MemberPlace: Equatable {
    case home
    /// The member runs elsewhere, so these data are a copy.
    case copy
    /// The member does not run, and this machine lacks its address.
    case addressGone

    /// A node that runs here, at an address of this machine, is the one that answers.
    init(hasAddress: Bool, runsHere: Bool, answers: @autoclosure () -> Bool) {
        self =
            hasAddress && runsHere ? .home : answers() ? .copy : hasAddress ? .home : .addressGone
    }

    /// `command` makes the line that runs `aviary` for this node.
    static func adviceOnCopy(
        of own: Server, _ configuration: Configuration, command: (String) -> String
    ) -> String {
        let sudo = command("").hasPrefix("sudo") ? "sudo " : ""
        let folders =
            [configuration.dataDirectory] + [configuration.folders.logDirectory].compactMap(\.self)
        // A folder can be a mount point, so only its content moves.
        let moves = folders.map { folder in
            let (from, to) = (folder.quotedForShell, (folder + "/copied").quotedForShell)
            return
                "`\(sudo)mkdir \(to)`, `\(sudo)find \(from) -mindepth 1 -maxdepth 1 ! -name copied -exec mv -t \(to) {} +`"
        }
        return """
            member \(own.id) still answers at \(own.electionAddress), so this machine has a copy of its data. \
            To make it a further member, stop its node, move the copy away with \(moves.joined(separator: ", ")), and run \
            `\(command("join INVITATION --address ADDRESS"))`. Add --replace \(own.id) only if this machine is to take \
            the place of member \(own.id): that removes the running member
            """
    }

    static func adviceOnLostAddress(of own: Server, isAlone: Bool, command: (String) -> String)
        -> String
    {
        let restore = "`\(command("restore --address ADDRESS"))`"
        let join = "`\(command("join INVITATION --address ADDRESS --replace \(own.id)"))`"
        return """
            this machine no longer has the address \(own.host) of member \(own.id). If only a name's entry in the DNS is \
            wrong, correct it. Otherwise, with the new address as ADDRESS: \
            \(isAlone ? "run \(restore)" : "if the other members have a leader, run \(join). If not, stop them all, run \(restore) on the one with the highest zxid (restore --dry-run shows it), and let the others join it"). \
            See "The addresses have changed" in docs/operations/recovery.md. \(warningToClones(of: own))
            """
    }

    /// A clone is not recognized while its original is off, or if the member's name leads to loopback.
    static func warningToClones(of own: Server) -> String {
        """
        If this machine is a clone, do not use --replace, which removes member \(own.id); \
        see "A machine was cloned" in docs/operations/recovery.md
        """
    }
}

extension ExistingNode {
    /// Nil unless the data are a copy of a member that runs elsewhere.
    func adviceOnCopy() throws -> String? {
        guard isComplete, let own else { return nil }
        // Behind NAT, a foreign address leads to this machine.
        let hasAddress =
            configuration.ensemble.listensOnAllAddresses || !PortCheck.isForeign(own.host)
        let place = MemberPlace(
            hasAddress: hasAddress, runsHere: try home.isRunning(in: directory),
            answers: PortCheck.acceptsConnections(at: own.electionAddress))
        guard place == .copy else { return nil }
        return MemberPlace.adviceOnCopy(of: own, configuration, command: home.commandLine)
    }
}

extension Configuration {
    /// Why a managed member cannot listen on this machine, and what to do; nil if it can. `file` is the
    /// one that has this configuration.
    package func lackOfAddress(file: String?) -> String? {
        // Behind NAT, a member listens on all addresses. A pod's name may lead to its earlier address.
        guard ensemble.isManaged, ensemble.declared.isEmpty, !ensemble.listensOnAllAddresses,
            let own = members[myID], PortCheck.isForeign(own.host)
        else { return nil }
        let folder = file.map { absolutePath($0 + "/..") } ?? InstalledService.folder
        func command(_ words: String) -> String {
            folder == InstalledService.folder
                ? "sudo aviary \(words)" : "aviary \(words) --dir \(folder.quotedForShell)"
        }
        let place = MemberPlace(
            hasAddress: false, runsHere: false,
            answers: PortCheck.acceptsConnections(at: own.electionAddress))
        return place == .copy
            ? MemberPlace.adviceOnCopy(of: own, self, command: command)
            : MemberPlace.adviceOnLostAddress(
                of: own, isAlone: members.servers.count == 1, command: command)
    }
}

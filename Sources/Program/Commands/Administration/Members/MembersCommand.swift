import ArgumentParser
import AviaryKit
import Basics
import JSON
import Jute

struct MembersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "members", abstract: "Show or change the members of the ensemble.",
        discussion: """
            Changes need reconfigEnabled=true on all nodes. A new node adds itself with \
            `aviary join`.

              aviary members
              aviary members replace 3 4    # 4 takes the place of 3, in one step
              aviary members remove 5
              aviary members lead 2
            """,
        subcommands: [
            List.self, Add.self, Promote.self, Demote.self, Replace.self, Remove.self, Lead.self,
        ], defaultSubcommand: List.self)

    struct List: MemberChange {
        static let configuration = CommandConfiguration(abstract: "Show the members.")
        @OptionGroup var format: FormatOptions
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func change(_ members: MemberList) async throws(AviaryError) -> MemberList { members }
    }

    struct Add: MemberChange {
        static let configuration = CommandConfiguration(
            abstract: "Add an observer, and do not start it. For ZooKeeper servers.")
        @Argument(help: "The number of the new member.") var id: PeerID
        @Argument(help: "host:quorumPort:electionPort") var address: MemberAddress
        @OptionGroup var format: FormatOptions
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func change(_ members: MemberList) async throws(AviaryError) -> MemberList {
            try await members.add(id, at: address)
        }
    }

    struct Promote: MemberChange {
        static let configuration = CommandConfiguration(abstract: "Make an observer a voter.")
        @Argument(help: "The number of the member.") var id: PeerID
        @OptionGroup var format: FormatOptions
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func change(_ members: MemberList) async throws(AviaryError) -> MemberList {
            try await members.setRole(of: id, to: "participant")
        }
    }

    struct Demote: MemberChange {
        static let configuration = CommandConfiguration(abstract: "Make a voter an observer.")
        @Argument(help: "The number of the member.") var id: PeerID
        @OptionGroup var format: FormatOptions
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func change(_ members: MemberList) async throws(AviaryError) -> MemberList {
            try await members.setRole(of: id, to: "observer")
        }
    }

    struct Replace: MemberChange {
        static let configuration = CommandConfiguration(
            abstract: "Remove a member, and give its role to another one, in one step.",
            discussion: "Start the new member first, with `aviary join --observer`.")
        @Argument(help: "The number of the member that goes.") var old: PeerID
        @Argument(help: "The number of the member that takes its place.") var new: PeerID
        @Flag(help: "Do not wait until another member has its history.") var force: Bool = false
        @OptionGroup var format: FormatOptions
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func change(_ members: MemberList) async throws(AviaryError) -> MemberList {
            let request = Request(.PATCH, MemberList.resourcePath(new)).with {
                $0.member("replaces", old)
            }
            return try await members.remove(old, by: request, isForced: force) { $0[new] != nil }
        }
    }

    struct Remove: MemberChange {
        static let configuration = CommandConfiguration(
            abstract: "Remove a member. Stop it afterwards.")
        @Argument(help: "The number of the member.") var id: PeerID
        @Flag(help: "Do not wait until another member has its history.") var force: Bool = false
        @OptionGroup var format: FormatOptions
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func change(_ members: MemberList) async throws(AviaryError) -> MemberList {
            try await members.remove(
                id, by: Request(.DELETE, MemberList.resourcePath(id)), isForced: force)
        }
    }

    struct Lead: ClientCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make a voter the leader. This also works with static members.")
        @Argument(help: "The number of the member.") var id: PeerID
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func run(_ client: EnsembleClient) async throws(AviaryError) {
            let request = Request(.POST, "/v1/cluster/leadership").with { $0.member("to", id) }
            let answer = try await client.send(request).json()
            output(line: "Node \(answer[cell: "leader"]) leads.")
            let preferred = answer[all: "returnsTo"].compactMap(\.integer).map(String.init)
            guard !preferred.isEmpty else { return }
            printNotice(
                """
                this move will be taken back after a minute or more, because node \
                \(preferred.joined(separator: " or ")) has cluster.preferredLeader=true
                """)
        }
    }
}

/// A command that prints the members after its change.
protocol MemberChange: ClientCommand {
    var format: FormatOptions { get }
    func change(_ members: MemberList) async throws(AviaryError) -> MemberList
}

extension MemberChange {
    func run(_ client: EnsembleClient) async throws(AviaryError) {
        // Without a quorum, the list of one node is still useful.
        let known = try await MemberList(readFrom: client, isLocal: self is MembersCommand.List)
        let members = try await change(known).json
        if format.json { return output(json: members) }
        if members[all: "members"].isEmpty { return output(line: "This node stands alone.") }
        let rows = members[all: "members"].map { member in
            [
                member[cell: "id"], member[cell: "role"], member[cell: "host"],
                member[cell: "quorumPort"], member[cell: "electionPort"],
            ]
        }
        output(table: [["NODE", "ROLE", "HOST", "QUORUM PORT", "ELECTION PORT"]] + rows)
    }
}

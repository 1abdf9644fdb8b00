import Jute
import Testing
import Zab
import ZnodeTree

@testable import Replica

@Suite struct MemberKindsTests {
    /// What happens to member 2, as member 1 sees it.
    enum Step {
        case announces, announcesOldVersion, goesDown, speaksPlainly, moves, leaves, weRestart
    }

    @Test(arguments: [
        ([Step](), false),
        ([.announces, .goesDown, .weRestart], true),
        ([.speaksPlainly, .announces, .goesDown], true),
        ([.announces, .speaksPlainly], false),
        ([.announces, .goesDown, .speaksPlainly, .weRestart], false),
        ([.announces, .goesDown, .moves, .weRestart], false),
        ([.announces, .goesDown, .moves, .announces, .goesDown], true),
        ([.announces, .goesDown, .leaves, .weRestart], false),
        ([.announces, .goesDown, .announcesOldVersion, .goesDown, .weRestart], false),
    ])
    func `a member stays known until something speaks against it`(steps: [Step], isKnown: Bool)
        throws
    {
        var (tree, kinds) = (DataTree(), MemberKinds())
        var servers = [Server(id: 2, host: "a", quorumPort: 1, electionPort: 2)]
        func commit(_ operations: [Operation]) throws {
            var dryRun = DryRun(on: tree, for: Caller(identities: []), extraBytes: 0)
            try dryRun.run(.transaction(operations.map { TransactionStep($0) }))
            tree = dryRun.finish()
        }
        func create(_ paths: ZnodePath...) throws {
            try commit(
                paths.map {
                    .create(CreateOperation(path: $0, data: []))
                })
        }
        try create(SystemPath.aviary, SystemPath.nodes, SystemPath.members)
        for (second, step) in zip(Milliseconds(0)..., steps) {
            switch step {
            case .announces: try create(SystemPath.node(2), SystemPath.member(2))
            case .announcesOldVersion: try create(SystemPath.node(2))
            case .goesDown: try commit([.delete(path: SystemPath.node(2), version: -1)])
            case .speaksPlainly: kinds.recordKind(2, asAviary: false, applied: tree.lastApplied)
            case .moves: servers[0].host = "b"
            case .leaves: servers = []
            case .weRestart: kinds = MemberKinds()
            }
            kinds.updateMembers(servers, applied: tree.lastApplied)
            let outdated =
                kinds.staleRecordDeletions(servers.map(\.id), own: 1, in: tree, now: 1_000 * second)
                ?? []
            try commit(outdated.map { .delete(path: $0, version: -1) })
        }
        #expect(kinds.isAviary(2, in: tree) == isKnown)
        #expect(tree.hasRecord(ofMember: 2) == isKnown)
    }
}

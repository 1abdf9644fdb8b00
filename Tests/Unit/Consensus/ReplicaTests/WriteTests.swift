import Jute
import Testing
import ZnodeTree

@testable import Replica

/// The way of a write: what is asked of the leader for it, and what its refusal means.
@Suite struct WriteTests {
    /// A write, what others did that its node had not heard of, and how it ends.
    private struct Race {
        var write: Write
        var meanwhile: [Write] = []
        var ending: Ending

        init(_ write: Write, after meanwhile: [Write] = [], _ ending: Ending) {
            self.write = write
            self.meanwhile = meanwhile
            self.ending = ending
        }
    }

    private enum Ending: Equatable {
        case created, changed
        case refused(WriteOutcome.Reason)
    }

    private static let removeA = Write.delete("/a", .none, recursive: true)
    private static let changeA = put("/a")
    private static let createB = put("/b")

    private static func put(
        _ path: ZnodePath, _ condition: Condition = .none, parents: Bool = false
    ) -> Write {
        .put(path, data: [2], condition, parents ? CreateOptions(parents: true) : nil)
    }

    @Test func `heartbeats can be sent while a long transaction is prepared and applied`() {
        let leader = LoneLeader()
        let set = TransactionStep(.setData(path: "/", data: [], version: -1))
        _ = leader.send(.transaction(Array(repeating: set, count: 100)))
        let afterPreparing = leader.chancesForHeartbeats
        leader.sync()
        #expect(afterPreparing >= 100 && leader.chancesForHeartbeats >= afterPreparing + 100)
    }

    @Test func `sessions that are invented or closed leave nothing behind`() {
        let leader = LoneLeader()
        let before = Set(leader.replica.ownership.moves.keys)
        _ = leader.replica.takeOverSession(SessionID(rawValue: 77), now: 0)
        let session = leader.replica.newSessionID()
        let caller = Caller(identities: [], session: session)
        for write in [.createSession(timeoutMs: 4_000), Self.changeA, .closeSession(session)] {
            _ = leader.send(write, as: caller)
            leader.sync()
        }
        #expect(Set(leader.replica.ownership.moves.keys) == before)
    }

    @Test func `deletes whose subtree has grown are not all compiled again at once`() {
        let leader = LoneLeader()
        let parent = ZnodePath("/" + String(repeating: "p", count: 10_000))
        _ = leader.send(Self.put(parent))
        leader.sync()
        let children = (0..<150).map { parent.appending("\($0)".utf8) }
        _ = leader.send(.transaction(children.map { .init(.create(CreateOperation(path: $0))) }))
        let deletes = (0..<9).map { _ in leader.send(.delete(parent, .none, recursive: true)) }
        leader.sync()
        guard case .committed? = leader.outcome(of: deletes[0]),
            case .unavailable(.busy)? = leader.outcome(of: deletes[8])
        else { return #expect(Bool(false), "\(deletes.map(leader.outcome))") }
    }

    /// Before each: `/a` with `/a/child`.
    private static let races: [Race] = [
        Race(put("/a"), .changed),
        Race(put("/b"), .created),
        Race(put("/a"), after: [removeA], .created),
        Race(put("/b"), after: [createB], .changed),
        Race(put("/b", .isMissing), after: [createB], .refused(.conditionFailed)),
        Race(put("/a", .exists), after: [removeA], .refused(.conditionFailed)),
        Race(put("/a", .version(0)), after: [changeA], .refused(.conditionFailed)),
        Race(put("/a", .version(0)), after: [removeA], .refused(.code(.noNode))),
        Race(put("/none/b"), .refused(.missingParent)),
        Race(put("/none/b", .exists), .refused(.missingParent)),
        Race(put("/a/new"), after: [removeA], .refused(.missingParent)),
        Race(put("/a/new", parents: true), after: [removeA], .created),
        Race(put("/b/c/d", parents: true), after: [createB], .created),
        Race(put("/b/c/d", .isMissing, parents: true), after: [createB], .created),
        Race(
            .create("/b", data: [], CreateOptions(parents: true)), after: [createB],
            .refused(.code(.nodeExists))),
        Race(.delete("/a", .none, recursive: false), .refused(.code(.notEmpty))),
        Race(removeA, after: [put("/a/other")], .changed),
        Race(removeA, after: [.delete("/a/child", .none, recursive: false)], .changed),
        Race(removeA, after: [removeA], .refused(.code(.noNode))),
        Race(
            .delete("/a", .version(0), recursive: true), after: [changeA],
            .refused(.conditionFailed)),
        Race(
            .setACL("/a", ACL.open, .version(1)), after: [changeA], .refused(.conditionFailed)),
        Race(.setACL("/a", ACL.open, .version(0)), after: [changeA], .changed),
        Race(.setACL("/a", ACL.open, .none), after: [removeA], .refused(.code(.noNode))),
        Race(.setACL("/a", ACL.open, .exists), after: [removeA], .refused(.conditionFailed)),
    ]

    @Test(arguments: 0..<races.count)
    func `how a write ends does not depend on what its node had heard of`(index: Int) {
        let race = Self.races[index]
        let leader = LoneLeader()
        for path: ZnodePath in ["/a", "/a/child"] {
            _ = leader.send(.create(path, data: [1], CreateOptions()))
            leader.sync()
        }
        for other in race.meanwhile { _ = leader.send(other) }
        let number = leader.send(race.write)
        leader.sync()
        let ending: Ending? =
            switch leader.outcome(of: number) {
            case .committed(let committed):
                committed.changes.last?.kind == .created ? .created : .changed
            case .refused(let refusal): .refused(refusal.reason)
            default: nil
            }
        #expect(ending == race.ending, "\(race.write) after \(race.meanwhile)")
    }

    // MARK: Tags

    private func leader(with values: Int) -> (LoneLeader, [Zxid]) {
        let leader = LoneLeader()
        let zxids = (0..<values).compactMap { value -> Zxid? in
            let number = leader.send(.put("/a", data: [UInt8(value)], .none, nil))
            leader.sync()
            guard case .committed(let committed) = leader.outcome(of: number) else { return nil }
            return committed.zxid
        }
        return (leader, zxids)
    }

    private func reason(_ outcome: WriteOutcome?) -> WriteOutcome.Reason? {
        if case .refused(let refusal) = outcome { refusal.reason } else { nil }
    }

    @Test func `a tag and a version must both hold`() {
        let (leader, zxids) = leader(with: 2)
        var condition = Condition.mzxid([zxids[1]])
        condition.version = 0
        let wrong = leader.send(.put("/a", data: [], condition, nil))
        leader.sync()
        #expect(reason(leader.outcome(of: wrong)) == .conditionFailed)
        condition.version = 1
        let right = leader.send(.put("/a", data: [], condition, nil))
        leader.sync()
        #expect(reason(leader.outcome(of: right)) == nil)
    }

    @Test func `the operation of a transaction that failed is told`() {
        let (leader, zxids) = leader(with: 2)
        let steps = [
            TransactionStep(.check(path: "/a", version: -1), .mzxid([zxids[1]])),
            TransactionStep(.delete(path: "/a", version: -1), .mzxid([zxids[0]])),
        ]
        let number = leader.send(.transaction(steps))
        leader.sync()
        guard case .refused(let refusal) = leader.outcome(of: number) else {
            Issue.record("it is not refused")
            return
        }
        #expect(refusal.reason == .conditionFailed)
        #expect(refusal.operationIndex == 1)
    }

    @Test func `a fence that is gone is told as such`() {
        let (leader, _) = leader(with: 1)
        let caller = Caller(identities: [], fence: "/gone")
        let number = leader.send(.put("/a", data: [], .none, nil), as: caller)
        leader.sync()
        #expect(reason(leader.outcome(of: number)) == .fenceLost)
    }

    // MARK: Requests

    private func tree() -> DataTree {
        let (leader, _) = leader(with: 1)
        return leader.replica.served.view()
    }

    private func compile(_ write: Write, guards: Bool) -> Result<Operation, WriteOutcome.Refusal> {
        let compiler = RequestCompiler(
            tree: tree(), leaderTakesGuards: guards, for: Caller(identities: []))
        return Result { () throws(WriteOutcome.Refusal) in try compiler.compile(write).operation }
    }

    @Test(arguments: [false, true])
    func `only under an older leader must a node know the ACL that a create inherits`(isOlder: Bool)
        throws
    {
        let compiler = RequestCompiler(
            tree: tree(), leaderTakesGuards: true, leaderCopiesACLs: !isOlder,
            for: Caller(identities: []))
        let compiled = try compiler.compile(
            .put("/a/b/c", data: [], .none, CreateOptions(parents: true)))
        // With this flag, the write waits for a read.
        #expect(compiled.copiesACL == isOlder)
        let acl = isOlder ? ACL.open : ACL.inherited
        let paths: [ZnodePath] = ["/a/b", "/a/b/c"]
        #expect(compiled.operations.compactMap(\.path) == paths)
        for case .create(let create) in compiled.operations { #expect(create.acl == acl) }
    }

    @Test func `under a leader of the original a tag becomes a version`() throws {
        let tag = try #require(tree().stat(of: "/a")?.mzxid)
        let write = Write.put("/a", data: [3], .mzxid([tag]), nil)
        #expect(
            compile(write, guards: false)
                == .success(.setData(path: "/a", data: [3], version: 0)))
        guard case .success(.multi(let steps)) = compile(write, guards: true) else {
            Issue.record("no guard is sent")
            return
        }
        #expect(steps.last == .setData(path: "/a", data: [3], version: -1))
        #expect(
            compile(.put("/a", data: [3], .mzxid([.zero]), nil), guards: false)
                == .failure(.init(.conditionFailed)))
    }

    @Test func `what only an Aviary leader can tell is not asked of another one`() {
        var condition = Condition.none
        condition.unchangedSince = .zero
        let step = TransactionStep(.check(path: "/a", version: -1), condition)
        #expect(
            compile(.transaction([step]), guards: false)
                == .failure(.init(.needsAviaryLeader, operationIndex: 0)))
    }
}

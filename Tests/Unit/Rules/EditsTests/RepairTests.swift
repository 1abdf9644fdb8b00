import JSON
import Jute
import Storage
import Testing
import ZnodeTree

@testable import APITypes
@testable import Access
@testable import Edits
@testable import Replica

/// A repair depends only on the znodes that it has compared.
@Suite struct RepairTests {
    private static let start = #"{"config":{"a":"1","b":2},"beat":0,"jobs":{"job-0000000001":"x"}}"#

    private static func create(_ path: ZnodePath, _ mode: CreateOperation.Mode) -> Writer {
        Writer(testDescription: "create \(path)") { _ in
            PlannedWrite(write: .create(path, data: [], CreateOptions(mode: mode, parents: true)))
        }
    }

    private static let registration = create("/app/instances/a", .ephemeral(sequential: false))

    private func text(_ race: Race) -> String {
        let body = RenderedDocument("/app", in: race.tree, .exact)?.body.dropLast() ?? []
        return String(decoding: body, as: UTF8.self)
    }

    private func basis(_ tree: DataTree) -> PlanningContext {
        PlanningContext(tree: tree, credentials: Credentials(role: .admin))
    }

    private func overtaken(_ tree: DataTree) -> PlanningContext {
        var second = basis(tree)
        second.progress.addCollision()
        return second
    }

    // MARK: Guards

    @Test(arguments: [
        (Writer.set("/elsewhere", "1"), Race.Outcome.ordered), (.set("/app/beat", "9"), .ordered),
        (.set("/app/config/new", "1"), .ordered), (.remove("/app/jobs"), .collided),
        (.set("/app/config/b", "3"), .collided), (.remove("/app/config"), .collided),
        (.document(#"{"config":{"c":"3"}}"#), .collided),
    ])
    func `an import without prune depends on the paths of its source`(
        rival: Writer, wanted: Race.Outcome
    ) {
        var race = Race([.document(Self.start)])
        let backup = race.tree
        race.run(.remove("/app/config/b"))
        let rescue = Writer.restore(
            "/", to: backup, .init(replaces: false, prunes: false), wasOvertaken: true)
        let outcome = race.overtake(rescue, by: [rival])
        #expect(outcome == wanted)
    }

    @Test func `a rollback notices that a leftover entry counts again`() {
        var race = Race([.document(#"{"k":1}"#)])
        let good = race.tree
        for writer in [Writer.document(#"{"a":"1"}"#), .remove("/app/a")] { race.run(writer) }
        let outcome = race.overtake(
            .restore("/app", to: good, .init(except: ["/app/k"]), wasOvertaken: true),
            by: [.document(#"{"a":"2"}"#)])
        #expect(outcome == .collided)
    }

    @Test func `an import notices a new note whose leftover entry would rename its key`() {
        var race = Race([.document(#"{"c/d":"1","a":1}"#), .remove("/app/c%2Fd")])
        let withLeftover = race.tree
        let backup = Race([.set("/app", "x"), .set("/app/c%2Fd", "")]).tree
        race = Race([.set("/app", "x")])
        let outcome = race.overtake(
            .restore("/app", to: backup, .init(prunes: false), wasOvertaken: true),
            by: [.restore("/app", to: withLeftover, .init())])
        #expect(outcome == .collided)
    }

    @Test func `an import notices that its folder was replaced`() {
        var race = Race([.document(#"{"f":{".":"own","a":1}}"#)])
        let backup = race.tree
        race.run(.remove("/app/f/a"))
        let outcome = race.overtake(
            .restore("/app", to: backup, .init(prunes: false), wasOvertaken: true),
            by: [.remove("/app/f"), .set("/app/f", "own")])
        #expect(outcome == .collided)
    }

    @Test func `an import notices a new ACL of a znode that it creates again`() {
        var source = DataTree()
        source.upsert("/app", .persistent, data: [], acl: [])
        source.upsert("/app/a", .container, data: [], acl: [])
        var race = Race([.document(#"{"a":""}"#)])
        let tighten = Writer(testDescription: "acl") { _ in
            PlannedWrite(write: .setACL("/app/a", [ACL(.read, .anyone)], .none))
        }
        let outcome = race.overtake(
            .restore("/app", to: source, .init(prunes: false), wasOvertaken: true), by: [tighten])
        #expect(outcome == .collided)
    }

    @Test func `an import of one key checks nothing above the folder with its note`() throws {
        var race = Race([.document(#"{"f":{"a":"1","b":2}}"#)])
        let backup = race.tree
        race.run(.document(#"{"f":{"a":null}}"#))
        let write = try Writer.restore("/app/f/a", to: backup, .init(prunes: false))
            .plan(basis(race.tree))
        guard case .transaction(let steps)? = write?.write else { throw Problem(.internalError) }
        #expect(Set(steps.map(\.operation.path)) == ["/app/f", "/app/f/a"])
    }

    @Test func `an import reads only the paths of its source`() {
        var large = DataTree()
        for number in 0..<1_000 {
            large.upsert(
                ZnodePath.root.appending("n\(number)".utf8), .persistent, data: [], acl: [])
        }
        var source = DataTree()
        for path: ZnodePath in ["/n5", "/new"] {
            source.upsert(path, .persistent, data: [], acl: [])
        }
        var visited: [String] = []
        TreeDifference.Rules(prunes: false).walk(large, source, at: .root).run { pair, _ in
            visited.append("\(pair.second.map(source.path) ?? "/none") \(pair.first != nil)")
        }
        #expect(visited == ["/ true", "/n5 true", "/new false"])
    }

    @Test func `a change that fits only without its single guards guards its subtree`() throws {
        var (now, source) = (DataTree(), DataTree())
        let name = String(repeating: "n", count: 200)
        for path: ZnodePath in ["/app", "/app/f"] {
            now.upsert(path, .persistent, data: [], acl: ACL.open)
            source.upsert(path, .persistent, data: [], acl: [])
        }
        for number in 0..<6_000 {
            let path = ZnodePath("/app/f").appending("\(name)\(number)".utf8)
            now.upsert(path, .persistent, data: [1], acl: ACL.open)
            source.upsert(path, .persistent, data: [2], acl: [])
        }
        let change = TreeChange(path: "/app", target: source, rules: .init(prunes: false))
        guard case .transaction(let steps)? = try change.plan(overtaken(now)).write(at: 0)?.write
        else {
            throw Problem(.internalError)
        }
        #expect(steps.filter { $0.condition != .none }.map(\.operation.path) == ["/app"])
    }

    @Test(arguments: [(false, Race.Outcome.ordered), (true, .collided)])
    func `only the guard of a subtree spares a new ephemeral`(
        wasOvertaken: Bool, wanted: Race.Outcome
    ) {
        var race = Race([.document(Self.start), .set("/app/instances", "")])
        let good = race.tree
        race.run(.set("/app/config/b", "3"))
        let outcome = race.overtake(
            .restore("/app", to: good, .init(), wasOvertaken: wasOvertaken), by: [Self.registration]
        )
        #expect(outcome == wanted)
    }

    // MARK: Exceptions

    @Test(arguments: [
        Writer.set("/app/beat", "9"), .remove("/app/beat"), .remove("/app/jobs"),
        .set("/app/jobs/job-0000000003", "z"),
    ])
    func `writes to the exceptions do not fail a rollback`(rival: Writer) {
        var race = Race([.document(Self.start)])
        let good = race.tree
        for writer in [
            Writer.document(#"{"config":{"a":2},"beat":5,"new":1}"#),
            .remove("/app/jobs/job-0000000001"),
        ] {
            race.run(writer)
        }
        let rollback = Writer.restore("/app", to: good, .init(except: ["/app/beat", "/app/jobs"]))
        let outcome = race.overtake(rollback, by: [rival])
        #expect(outcome == .ordered)
        #expect(text(race).contains(#""config":{"a":"1","b":2}"#) && !text(race).contains("new"))
    }

    @Test(arguments: [
        // Each key keeps the type of its own value.
        (#"{"a":"1","b":1}"#, #"{"a":2,"b":"2"}"#, "/app/b", #"{"a":"1","b":"2"}"#),
        (#"{"a":1,"b":"1"}"#, #"{"a":"2","b":2}"#, "/app/b", #"{"a":1,"b":2}"#),
        // An ancestor stays, with its note, but loses its other children.
        (#"{"a":1}"#, #"{"f":{"x":"1","y":"2"}}"#, "/app/f/x", #"{"a":1,"f":{"x":"1"}}"#),
        // An exception that is missing does not return, and its ancestor stays all the same.
        (#"{"a":1,"b":1}"#, #"{"b":null}"#, "/app/b", #"{"a":1}"#),
        (#"{"a":1}"#, #"{"f":{"y":1}}"#, "/app/f/x", #"{"a":1,"f":{}}"#),
        (#"{"a":1}"#, #"{"f":{"g":{"y":1}}}"#, "/app/f/g/x/x/x/x/x", #"{"a":1,"f":{"g":{}}}"#),
    ])
    func `a rollback leaves its exceptions as they are`(
        good: String, bad: String, except: ZnodePath, wanted: String
    ) {
        var race = Race([.document(good)])
        let target = race.tree
        race.run(.document(bad))
        let isAccepted = race.run(.restore("/app", to: target, .init(except: [except])))
        #expect(isAccepted && text(race) == wanted)
    }

    @Test func `an ancestor of an exception is not created again`() {
        var race = Race([Self.create("/app/f", .container)])
        let good = race.tree
        for writer in [Writer.remove("/app/f"), .document(#"{"f":{"x":1}}"#)] { race.run(writer) }
        let before = race.tree.stat(of: "/app/f")?.czxid
        race.run(.restore("/app", to: good, .init(except: ["/app/f/x"])))
        #expect(race.tree.stat(of: "/app/f")?.czxid == before && race.tree.find("/app/f/x") != nil)
    }

    @Test(arguments: [true, false], [true, false])
    func `only a change without a tag follows a key that keeps changing`(
        isApproved: Bool, isAtomic: Bool
    ) throws {
        var race = Race([.document(#"{"beat":0}"#)])
        var change = TreeChange(
            path: "/app", target: race.tree, rules: .init(except: ["/app/other"]),
            isAtomic: isAtomic)
        for writer in [Writer.set("/app/beat", "1"), .set("/app/job", "1")] { race.run(writer) }
        if isApproved { change.approved = [try change.compare(basis(race.tree)).tag] }
        let plan = try change.plan(overtaken(race.tree))
        race.run(.set("/app/beat", "2"))
        if !isAtomic { race.run(.remove("/app/job")) }
        let isAccepted = race.run(
            Writer(testDescription: "step") { plan.write(at: 0, latest: $0.tree) })
        #expect(isAccepted == !isApproved)
        #expect(
            text(race)
                == (isApproved ? #"{"beat":2\#(isAtomic ? #","job":1"# : "")}"# : #"{"beat":0}"#))
    }

    // MARK: Undo

    @Test(arguments: [false, true])
    func `the undo of a deletion skips ephemerals`(registersAgain: Bool) throws {
        var race = Race([.document(#"{"a":"1","instances":{"kind":"2"}}"#), Self.registration])
        race.run(.remove("/app"))
        let removal = try #require(race.commits.last)
        if registersAgain { race.run(Self.registration) }
        let edit = try UndoPlanner(removal.transaction, for: Credentials(role: .admin))
            .plan(basis(race.tree))
        #expect(edit.skipped == ["/app/instances/a"])
        let isAccepted = race.run(.undo(removal))
        let instance = registersAgain ? #""a":"","# : ""
        #expect(isAccepted && text(race) == #"{"a":"1","instances":{\#(instance)"kind":"2"}}"#)
        let isRepeated = race.run(.undo(removal))
        #expect(!isRepeated)
    }

    @Test func `a folder that has returned gets its real name back`() throws {
        var race = Race([.document(#"{"svc":{"a/b":{"k":2}}}"#), .remove("/app")])
        let removal = try #require(race.commits.last)
        race.run(Self.create("/app/svc/a%2Fb/e", .ephemeral(sequential: false)))
        race.run(.undo(removal))
        #expect(text(race) == #"{"svc":{"a/b":{"e":"","k":2}}}"#)
    }

    @Test func `an undo refuses a folder that has returned with a value or another ACL`() throws {
        let guarded = Writer(testDescription: "create") { _ in
            PlannedWrite(
                write: .create(
                    "/app", data: [], CreateOptions(acl: [ACL([.read, .create], .anyone)])))
        }
        for rival in [.set("/app", "own"), guarded] {
            var race = Race([.document(#"{"a":1}"#), .remove("/app")])
            let removal = try #require(race.commits.last)
            race.run(rival)
            let isAccepted = race.run(.undo(removal))
            #expect(!isAccepted)
        }
    }

    @Test(arguments: [
        [registration], [registration, .set("/app/instances/a", "1")],
        [registration, .remove("/app/instances/a")],
    ])
    func `an undo refuses what only a session can do`(writers: [Writer]) throws {
        let done = try #require(Race(writers).commits.last)
        let refusal = #expect(throws: Problem.self) {
            try UndoPlanner(done.transaction, for: Credentials(role: .admin))
        }
        #expect(refusal?.code == .cannotUndo && refusal?.detail.contains("--in-steps") == false)
    }
}

import Jute
import Testing
import ZnodeTree

@Suite struct TreeDifferenceTests {
    private static let administrator = [Identity(scheme: "super", id: "")]

    /// A leader after some random requests.
    private static func leader(_ random: inout SeededGenerator) -> Leader {
        var leader = Leader()
        leader.create("/aviary")
        for _ in 0..<150 { leader.perform(request(&random), as: administrator) }
        return leader
    }

    private static func request(_ random: inout SeededGenerator) -> Operation {
        let tops: [ZnodePath] = ["/", "/", "/", "/aviary"]
        var path = tops[Int(random.next() % 4)]
        for _ in 0...(random.next() % 3) {
            path = path.appending("n\(random.next() % 4)".utf8)
        }
        let data = random.next() % 4 == 0 ? nil : "\(random.next() % 3)"
        switch random.next() % 8 {
        case 0: return .delete(path: path, version: -1)
        case 1: return .set(path, data)
        case 2:
            let permissions = Permissions(rawValue: Int32(random.next() % 31) + 1)
            return .setACL(path: path, acl: [ACL(permissions, .anyone)], version: -1)
        default:
            let modes: [CreateOperation.Mode] = [
                .persistent, .ephemeral, .container, .ttl(60_000), .persistent, .persistent,
            ]
            return .create(path, data, mode: modes[Int(random.next() % 6)])
        }
    }

    /// Everything but stats, ephemerals and the system's own znodes.
    private static func content(_ tree: DataTree) -> [ZnodePath: String] {
        var found: [ZnodePath: String] = [:]
        for pair in tree.paired(with: tree, at: .root, without: ["/aviary", "/zookeeper"]) {
            guard let znode = pair.first else { continue }
            if case .ephemeral = tree.mode(of: znode) { continue }
            let data = String(describing: tree.data(of: znode))
            found[tree.path(of: znode)] = "\(tree.mode(of: znode)) \(data) \(tree.acl(of: znode))"
        }
        return found
    }

    private static func apply(_ difference: TreeDifference, to leader: inout Leader) {
        let steps = (0..<difference.stepCount).map { difference.step($0).operation }
        #expect(leader.code(.multi(steps), as: administrator) == .ok)
        for entry in difference.acl {
            let change = Operation.setACL(
                path: difference.path(of: entry), acl: difference.targetACL(of: entry), version: -1)
            #expect(leader.code(change, as: administrator) == .ok)
        }
    }

    @Test func `a znode with a TTL keeps its children, even if extended types are off`() {
        var options = DataTree.Options()
        options.extendedTypes = false
        var tree = DataTree(options: options)
        tree.upsert("/ttl", .ttl(milliseconds: 5), data: [], acl: [])
        tree.upsert("/ttl/child", .persistent, data: [1], acl: [])
        tree.createAncestors(of: "/ttl/child/new")
        #expect(tree.data(of: "/ttl/child") == [1])
    }

    @Test(arguments: 1...40 as ClosedRange<UInt64>)
    func `it leads from any state to any other, and then there is nothing to do`(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var leader = Self.leader(&random)
        let target = Self.leader(&random).tree
        let before = leader.tree
        Self.apply(TreeDifference(from: before, to: target, at: .root, .init()), to: &leader)
        let now = leader.tree
        let again = TreeDifference(from: now, to: target, at: .root, .init())
        #expect(again.stepCount == 0 && again.acl.isEmpty)
        // Live ephemerals stay, and what is above them.
        let live = before.ephemerals(of: Leader.session)
        #expect(now.ephemerals(of: Leader.session) == live)
        let held = Set(again.kept.map { again.path(of: $0) })
        let (reached, wanted) = (Self.content(now), Self.content(target))
        for path in Set(reached.keys).union(wanted.keys) where !held.contains(path) {
            #expect(reached[path] == wanted[path], "\(path)")
        }
        #expect(now.stat(of: "/aviary")?.mzxid == before.stat(of: "/aviary")?.mzxid)
    }

    @Test(arguments: 1...40 as ClosedRange<UInt64>)
    func `without pruning nothing goes, without replacing nothing changes`(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let start = Self.leader(&random)
        let target = Self.leader(&random).tree
        let (before, wanted) = (Self.content(start.tree), Self.content(target))
        var merged = start
        Self.apply(
            TreeDifference(from: start.tree, to: target, at: .root, .init(prunes: false)),
            to: &merged)
        let all = Self.content(merged.tree)
        #expect(Set(all.keys).isSuperset(of: before.keys))
        for (path, content) in before where wanted[path] == nil {
            #expect(all[path] == content, "\(path)")
        }
        var completed = start
        let rules = TreeDifference.Rules(replaces: false, prunes: false)
        let difference = TreeDifference(from: start.tree, to: target, at: .root, rules)
        Self.apply(difference, to: &completed)
        let complete = Self.content(completed.tree)
        for (path, content) in before { #expect(complete[path] == content, "\(path)") }
        let conflicts = difference.kept.filter { $0.reason == .conflict }
            .map { difference.path(of: $0) }
        #expect(
            Set(conflicts)
                == Set(before.keys.filter { wanted[$0] != nil && wanted[$0] != before[$0] }))
    }

    @Test func `a znode of another mode is made anew with what is below it`() {
        var leader = Leader()
        leader.create("/a", "x")
        leader.create("/a/b", "y")
        var target = Leader()
        target.create("/a", "x", mode: .container)
        target.create("/a/b", "y")
        let difference = TreeDifference(from: leader.tree, to: target.tree, at: "/a", .init())
        #expect(difference.change.map(\.isRecreated) == [true, true])
        #expect(difference.delete.isEmpty && difference.create.isEmpty)
        #expect(difference.stepCount == 4)
        Self.apply(difference, to: &leader)
        #expect(Self.content(leader.tree) == Self.content(target.tree))
        // What the target lacks would be lost with it.
        leader.create("/a/c", "z")
        let back = TreeDifference(
            from: leader.tree, to: Leader().tree, at: "/a", .init(prunes: false))
        #expect(back.stepCount == 0)
    }

    @Test func `a znode that was an ephemeral is deleted, and listed as still different`() {
        var leader = Leader()
        leader.create("/a")
        var target = Leader()
        target.create("/a", mode: .ephemeral)
        let difference = TreeDifference(from: leader.tree, to: target.tree, at: .root, .init())
        #expect(difference.delete.map { difference.path(of: $0) } == ["/a"])
        #expect(difference.kept.map(\.reason) == [.ephemeral])
    }

    @Test func `a live ephemeral keeps what is above it, and nothing comes below it`() {
        var leader = Leader()
        leader.create("/box", "other")
        leader.create("/box/x", "2", mode: .ttl(5))
        leader.create("/box/y", "3")
        leader.create("/box/live", "e", mode: .ephemeral)
        leader.create("/s", mode: .ephemeral)
        var target = Leader()
        target.create("/box", "b", mode: .container)
        target.create("/box/x", "1")
        target.create("/dead", mode: .ephemeral)
        for path in ["/s", "/s/c", "/s/c/d"] as [ZnodePath] { target.create(path) }
        let difference = TreeDifference(from: leader.tree, to: target.tree, at: .root, .init())
        #expect(
            difference.kept.map { "\(difference.path(of: $0)) \($0.reason?.rawValue ?? "")" } == [
                "/box ancestor", "/dead ephemeral", "/s ephemeral", "/box/live ephemeral",
                "/s/c below-ephemeral", "/s/c/d below-ephemeral",
            ])
        #expect(difference.change.map(\.isRecreated) == [false, true])
        #expect(difference.delete.map { difference.path(of: $0) } == ["/box/y"])
        Self.apply(difference, to: &leader)
        #expect(leader.tree.data(of: "/box") == Array("b".utf8))
        #expect(leader.tree.data(of: "/box/x") == Array("1".utf8))
        #expect(leader.tree.find("/box/live") != nil && leader.tree.find("/box/y") == nil)
    }

    @Test func `trees are compared however deep they are`() {
        var tree = DataTree()
        var path = ZnodePath.root
        let depth = 5_000
        for _ in 0..<depth {
            path = path.appending("x".utf8)
            tree.upsert(path, .persistent, data: [], acl: ACL.open)
        }
        let creation = TreeDifference(from: DataTree(), to: tree, at: .root, .init())
        #expect(creation.create.count == depth)
        #expect(creation.step(depth - 1).operation == .create(path))
        let deletion = TreeDifference(from: tree, to: DataTree(), at: .root, .init())
        #expect(deletion.delete.count == depth)
        #expect(deletion.step(0).operation == .delete(path: path, version: -1))
    }
}

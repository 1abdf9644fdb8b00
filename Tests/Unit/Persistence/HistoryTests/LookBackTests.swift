import Jute
import Simulation
import Storage
import Synchronization
import Testing
import ZnodeTree

@testable import History

/// Earlier states are the present one with what came later undone: compared, znode by znode, with
/// copies that were kept.
@Suite struct LookBackTests {
    private static let seeds = (1...8).map { UInt64($0) }

    @Test(arguments: seeds)
    func `every earlier state of a znode can be read`(seed: UInt64) async throws {
        // With much memory, with little, and with next to none.
        let life = try RandomLife(seed: seed, windowBytes: [1 << 20, 8_000, 1][Int(seed % 3)])
        life.live(180)
        if seed % 2 == 0 { try life.restart() }
        try await expectEveryState(of: life)
    }

    @Test(arguments: seeds)
    func `every later ACL of a path is found`(seed: UInt64) async throws {
        let life = try RandomLife(seed: seed, windowBytes: [1 << 20, 8_000, 1][Int(seed % 3)])
        life.live(180)
        let (tree, now) = (life.tree, life.now)
        var protected = 0
        for copy in life.copies {
            let (zxid, paths) = (copy.lastApplied, copy.paths)
            let (ofPaths, ofTree) = try await life.lookBack { reader throws(HistoryGone) in
                var ofTree = GivenACLs()
                _ = try reader.tree(
                    "/", at: zxid, now: tree, through: now, onChange: { ofTree.add($0, at: $1) })
                return (try reader.givenACLs(of: paths, after: zxid, present: tree), ofTree)
            }
            let later = life.all.filter { $0.zxid > zxid }.flatMap(\.changes)
            for path in paths {
                let given = later.filter {
                    $0.path == path && [.created, .aclChanged].contains($0.kind)
                }
                let expected = Set(given.map(\.znode.acl).filter(\.protects))
                #expect(Set(ofPaths.of(path, from: zxid.next).own) == expected)
                #expect(Set(ofTree.of(path, from: zxid.next).own) == expected)
                protected += expected.count
            }
        }
        #expect(protected > 0)
    }

    @Test func `an index that cannot be read is built again`() async throws {
        let life = try RandomLife(seed: 1, windowBytes: 1)
        life.live(180)
        let folder = "/data/history"
        let indices = try life.disk.names(in: folder).filter { $0.contains("index") }
        #expect(indices.count > 2)
        for name in indices {
            try life.disk.remove("\(folder)/\(name)")
            try life.disk.makeDirectory("\(folder)/\(name)")
        }
        try await expectEveryState(of: life)
    }

    private func expectEveryState(of life: RandomLife) async throws {
        let everything = life.copies.reduce(into: Set<ZnodePath>()) { $0.formUnion($1.paths) }
        let tree = life.tree
        let now = life.now
        for copy in life.copies {
            let zxid = copy.lastApplied
            let found = try await life.lookBack { reader throws(HistoryGone) in
                var found: [ZnodePath: PastZnode] = [:]
                for path in everything {
                    found[path] = try reader.znode(
                        path, at: zxid, current: PastZnode(path, in: tree), now: now)
                }
                return found
            }
            for path in everything {
                #expect(found[path] == PastZnode(path, in: copy), "\(path) at \(zxid)")
            }
        }
    }

    @Test(arguments: seeds)
    func `the names of the children can be read for every earlier state`(seed: UInt64) async throws
    {
        let life = try RandomLife(seed: seed)
        life.live(200)
        let (tree, now) = (life.tree, life.now)
        for copy in life.copies {
            let zxid = copy.lastApplied
            for path in ["/", "/a", "/a/a"] as [ZnodePath] {
                let count = 1 + Int(zxid.rawValue % 4)
                let prefix = Array((zxid.rawValue % 3 == 0 ? "a" : "").utf8)
                let names = try await life.lookBack { reader throws(HistoryGone) in
                    var names: [[UInt8]] = []
                    while true {
                        let page = try reader.names(
                            below: path, in: NameRange(prefix: prefix, after: names.last),
                            count: count, at: zxid, now: tree, through: now)
                        names += page
                        if page.count < count { return names }
                    }
                }
                let expected = (copy.names(below: path) ?? []).filter { $0.starts(with: prefix) }
                #expect(names == expected, "\(path) at \(zxid)")
            }
        }
    }

    @Test(arguments: seeds)
    func `the children can be read with their data for every earlier state`(seed: UInt64)
        async throws
    {
        let life = try RandomLife(seed: seed, windowBytes: [1 << 20, 8_000, 1][Int(seed % 3)])
        life.live(180)
        if seed % 2 == 0 { try life.restart() }
        let now = life.now
        let tree = life.tree
        for copy in life.copies {
            let zxid = copy.lastApplied
            for path in ["/", "/a", "/a/a"] as [ZnodePath] {
                let names = copy.names(below: path) ?? []
                func found(dataLimit: Int?) async throws -> [(name: [UInt8], znode: PastZnode)] {
                    try await life.lookBack { reader throws(HistoryGone) in
                        try reader.children(
                            names, of: path, at: zxid, now: tree, through: now,
                            dataLimit: dataLimit)
                    }
                }
                let whole = try await found(dataLimit: .max)
                #expect(whole.map(\.name) == names, "\(path) at \(zxid)")
                for (name, znode) in whole {
                    #expect(znode == PastZnode(path.appending(name), in: copy), "at \(zxid)")
                }
                let bare = try await found(dataLimit: nil)
                #expect(bare.map(\.znode.attributes) == whole.map(\.znode.attributes))
                // Behind the first that holds anything.
                let first = whole.firstIndex { $0.znode.data?.isEmpty == false }
                #expect(try await found(dataLimit: 0).count == first.map { $0 + 1 } ?? whole.count)
            }
        }
    }

    @Test(arguments: seeds)
    func `an earlier tree differs from the present one only in the subtree`(
        seed: UInt64
    ) async throws {
        let life = try RandomLife(seed: seed, windowBytes: [1 << 20, 8_000, 1][Int(seed % 3)])
        life.live(180)
        let (tree, now) = (life.tree, life.now)
        for copy in life.copies {
            for top in ["/", "/a", "/a/b"] as [ZnodePath] {
                let past = try await life.lookBack { reader throws(HistoryGone) in
                    try reader.tree(top, at: copy.lastApplied, now: tree, through: now)
                        ?? DataTree()
                }
                for path in tree.paths.union(copy.paths).union(past.paths) {
                    let expected = path.isAtOrBelow(top) ? copy : tree
                    // What is above it may be made up.
                    if path != top, top.isAtOrBelow(path) { continue }
                    #expect(
                        Self.content(path, in: past) == Self.content(path, in: expected),
                        "\(path) at \(copy.lastApplied)")
                }
            }
        }
    }

    private static func content(_ path: ZnodePath, in tree: DataTree) -> String? {
        tree.find(path).map {
            """
            \(tree.mode(of: $0)) \(String(describing: tree.data(of: $0))) \(tree.acl(of: $0)) \
            \(tree.stat(of: $0).mzxid) \(tree.stat(of: $0).version)
            """
        }
    }

    @Test(arguments: seeds)
    func `a page of history is what a search of everything finds`(seed: UInt64) async throws {
        let life = try RandomLife(seed: seed)
        life.live(200)
        let now = life.now
        for scope in [HistoryFilter.Scope.node, .attributes, .children, .subtree] {
            for path in ["/", "/a", "/a-b", "/a/b"] as [ZnodePath] {
                let subject = HistoryFilter(path, scope)
                let expected = life.all.filter { subject.matches($0) }.map(\.zxid)
                let (forward, backward) = try await life.lookBack { reader throws(HistoryGone) in
                    var found: ([Zxid], [Zxid]) = ([], [])
                    try reader.forEach(subject, after: .zero, through: now) {
                        found.0.append($0.zxid)
                        return true
                    }
                    try reader.forEachBackward(subject, after: .zero, through: now) {
                        found.1.append($0.zxid)
                        return true
                    }
                    return found
                }
                #expect(forward == expected, "\(scope) of \(path)")
                #expect(backward == expected.reversed(), "\(scope) of \(path)")
            }
        }
    }

    @Test(arguments: seeds)
    func `a time means the last state before anything later`(seed: UInt64) async throws {
        let life = try RandomLife(seed: seed)
        life.live(150)
        for time in stride(from: Int64(-30), through: 1_600, by: 7) {
            let expected =
                life.transactions.firstIndex { $0.time > time }
                .map { $0 == 0 ? .zero : life.transactions[$0 - 1].zxid }
                ?? life.transactions.last?.zxid
            let zxid = try await life.lookBack { reader throws(HistoryGone) in
                try reader.states(at: time, now: 10_000).lowerBound
            }
            // Transactions that change nothing may lie between.
            let found = life.transactions.last { $0.zxid <= zxid }?.zxid ?? .zero
            #expect(found == expected, "at \(time)")
        }
    }

    @Test(arguments: ["rotten", "missing"])
    func `an index that cannot be used is made again`(how: String) async throws {
        let life = try RandomLife(seed: 5, windowBytes: 1)
        life.live(300)
        let names = try life.disk.names(in: "/data/history").filter { $0.hasPrefix("index") }
        #expect(names.count > 3)
        for name in names {
            let path = "/data/history/\(name)"
            if how == "missing" {
                try life.disk.remove(path)
            } else {
                let size = try life.disk.open(path, .read).size()
                life.disk.flip(bit: 2, at: size / 2, of: path)
            }
        }
        let now = life.now
        let subject = HistoryFilter("/a", .subtree)
        for _ in 0..<2 {
            let found = try await life.lookBack { reader throws(HistoryGone) in
                var found: [Zxid] = []
                try reader.forEach(subject, after: .zero, through: now) {
                    found.append($0.zxid)
                    return true
                }
                return found
            }
            #expect(found == life.all.filter { subject.matches($0) }.map(\.zxid))
        }
        #expect(
            try life.disk.names(in: "/data/history").filter { $0.hasPrefix("index") } == names)
    }

    @Test func `one path is found without reading every file`() async throws {
        let life = try RandomLife(seed: 3, windowBytes: 1)
        life.perform(.create(CreateOperation(path: "/rare", data: [], mode: .container)))
        life.live(300)
        let path = life.disk
        // What is damaged is noticed only by who reads it.
        let files = try path.names(in: "/data/history").filter { $0.hasPrefix("events") }
        for name in files.dropFirst(2).dropLast() {
            path.flip(bit: 1, at: 60, of: "/data/history/\(name)")
        }
        let now = life.now
        let found = try await life.lookBack { reader throws(HistoryGone) in
            var found: [Zxid] = []
            try reader.forEach(HistoryFilter("/rare", .node), after: .zero, through: now) {
                found.append($0.zxid)
                return true
            }
            return found
        }
        #expect(found.count == 1)
    }

    @Test func `children that were created later are not collected`() async throws {
        let life = try RandomLife(seed: 3, windowBytes: 1)
        life.perform(.create(CreateOperation(path: "/p")))
        let then = life.now
        for path in ["/p/gone", "/p/back"] as [ZnodePath] {
            life.perform(.create(CreateOperation(path: path)))
            life.perform(.delete(path: path, version: -1))
        }
        life.perform(.create(CreateOperation(path: "/p/back")))
        let (tree, now) = (life.tree, life.now)
        let names = try await life.lookBack { reader throws(HistoryGone) in
            try reader.names(below: "/p", at: then, now: tree, through: now)
        }
        #expect(names.isEmpty)
    }

    @Test func `only the first change of a znode is read`() async throws {
        let life = try RandomLife(seed: 3, windowBytes: 1)
        for path in ["/p", "/p/a"] as [ZnodePath] {
            life.perform(.create(CreateOperation(path: path, data: [1], mode: .container)))
        }
        let (before, then) = (life.tree, life.now)
        for number in 0..<100 {
            life.perform(.setData(path: "/p/a", data: [UInt8(number)], version: -1))
        }
        let files = try life.disk.names(in: "/data/history").filter { $0.hasPrefix("events") }
        #expect(files.count > 5)
        // Damage is noticed only if the file is read.
        for name in files.sorted().dropFirst(2).dropLast() {
            life.disk.flip(bit: 1, at: 60, of: "/data/history/\(name)")
        }
        let (tree, now) = (life.tree, life.now)
        let (names, children, past) = try await life.lookBack { reader throws(HistoryGone) in
            (
                try reader.names(below: "/p", at: then, now: tree, through: now),
                try reader.children(
                    [Array("a".utf8)], of: "/p", at: then, now: tree, through: now, dataLimit: .max),
                try reader.tree("/p", at: then, now: tree, through: now) ?? DataTree()
            )
        }
        #expect(names == [Array("a".utf8)])
        #expect(children.map(\.znode) == [PastZnode("/p/a", in: before)])
        #expect(PastZnode("/p/a", in: past)?.data == [1])
    }

    @Test(.timeLimit(.minutes(5)))
    func `a long read does not delay a short one, and ends when its client leaves`() async throws {
        let life = try RandomLife(seed: 4, windowBytes: 1)
        life.live(50)
        let (history, now) = (life.history, life.now)
        let hasLeft = Atomic(false)
        let (ends, end) = AsyncStream.makeStream(of: Result<Bool, HistoryGone>.self)
        history.readInBackground(hasLeft: { hasLeft.load(ordering: .relaxed) }) {
            reader throws(HistoryGone) -> Bool in
            while true {
                try reader.forEach(HistoryFilter("/", .subtree), after: .zero, through: now) { _ in
                    true
                }
            }
        } complete: {
            end.yield($0)
        }
        #expect(try await life.lookBack { _ throws(HistoryGone) in true })
        hasLeft.store(true, ordering: .relaxed)
        #expect(await ends.first { _ in true } == .failure(.interrupted))
    }

    @Test func `a read does not begin if its client has left`() async throws {
        let history = try RandomLife(seed: 4).history
        let answer = await withCheckedContinuation { continuation in
            history.readInBackground(hasLeft: { true }) { _ throws(HistoryGone) in
                true
            } complete: {
                continuation.resume(returning: $0)
            }
        }
        #expect(answer == .failure(.interrupted))
    }

    @Test func `a state before the floor is an error, not a wrong answer`() async throws {
        let recorder = try Recorder(windowBytes: 1_000)
        recorder.write(20)
        recorder.history.restart(at: Zxid(epoch: 2, counter: 0))
        let history = recorder.history
        let answer = await withCheckedContinuation { continuation in
            history.readInBackground { reader throws(HistoryGone) in
                try reader.znode(
                    "/n", at: Zxid(epoch: 1, counter: 3), current: nil,
                    now: Zxid(epoch: 2, counter: 0))
            } complete: {
                continuation.resume(returning: $0)
            }
        }
        #expect(answer == .failure(HistoryGone(floor: Zxid(epoch: 2, counter: 0))))
        let time = await withCheckedContinuation { continuation in
            history.readInBackground { reader throws(HistoryGone) in
                try reader.states(at: 5, now: 10_000).lowerBound
            } complete: {
                continuation.resume(returning: $0)
            }
        }
        // Nothing has happened since the floor.
        #expect(time == .success(Zxid(epoch: 2, counter: 0)))
    }

    @Test func `files of another format are a hole`() async throws {
        let recorder = try Recorder(windowBytes: 1_000, segmentBytes: 2_000)
        recorder.write(60)
        recorder.history.sync(through: recorder.last)
        let names = try recorder.disk.names(in: "/data/history")
            .filter { $0.hasPrefix("events") }
        for name in names.dropLast() {
            // The number's last byte: 2 becomes 3.
            recorder.disk.flip(bit: 0, at: 7, of: "/data/history/\(name)")
        }
        try recorder.restart(from: recorder.last)
        let floor = recorder.history.floor
        #expect(floor > .zero)
        #expect(await recorder.hole?.through == floor)
        #expect(await recorder.read(after: floor) == recorder.expected(after: floor))
    }
}

extension DataTree {
    fileprivate func names(below path: ZnodePath) -> [[UInt8]]? {
        find(path).map { namedChildren(of: $0).map(\.name) }
    }
}

extension HistoryReader {
    /// A page of the earlier names of children.
    func names(
        below path: ZnodePath, in range: NameRange = NameRange(), count: Int = 100, at zxid: Zxid,
        now tree: DataTree, through now: Zxid
    ) throws(HistoryGone) -> [[UInt8]] {
        var names: [[UInt8]] = []
        try forEachChildName(of: path, in: range, count: count, at: zxid, now: tree, through: now) {
            names.append($0)
        }
        return Array(names.sorted { $0.precede($1) }.prefix(count))
    }
}

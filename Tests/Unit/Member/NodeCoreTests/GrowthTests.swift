import Jute
import Node
import Replica
import Simulation
import Storage
import Testing
import Zab

@testable import NodeCore

/// What a full disk refuses, and on whose behalf.
@Suite struct GrowthTests {
    private let gate = SpacePolicy(1, of: .majority(voters: [1, 2, 3]))

    @Test func `with space everywhere everything passes`() {
        #expect(!gate.refusesGrowth(leader: 1))
        #expect(!gate.refusesGrowth(leader: nil))
        #expect(!gate.isFullHere)
    }

    @Test func `one voter of three without space does not stop the others`() {
        var gate = gate
        gate.setMembersWithFullDisks(full: [3])
        #expect(!gate.refusesGrowth(leader: 2))
        #expect(!gate.refusesGrowth(leader: 1))
    }

    @Test func `growth stops everywhere when the leader has no space`() {
        var gate = gate
        gate.setMembersWithFullDisks(full: [3])
        #expect(gate.refusesGrowth(leader: 3))
    }

    @Test func `growth stops while those with space are no quorum, and goes on afterwards`() {
        var gate = gate
        gate.setMembersWithFullDisks(full: [2, 3])
        #expect(gate.refusesGrowth(leader: 1))
        #expect(!gate.isFullHere)
        gate.setMembersWithFullDisks(full: [2])
        #expect(!gate.refusesGrowth(leader: 1))
    }

    @Test func `observers without space stop nobody`() {
        var gate = gate
        gate.setMembersWithFullDisks(full: [4, 5])
        #expect(!gate.refusesGrowth(leader: 1))
    }

    @Test func `what others tell of this node itself does not count`() {
        var gate = gate
        gate.setMembersWithFullDisks(full: [1])
        #expect(!gate.refusesGrowth(leader: 1))
    }

    @Test func `a full leader makes way for followers that do not report their space`() {
        var gate = SpacePolicy(
            1, of: .majority(voters: [1, 2, 3]), memory: MemoryPlan(totalBytes: 4))
        #expect(!gate.prefersOtherLeader(among: [2, 3]))
        _ = gate.recordMemoryUse(treeBytes: 2)
        #expect(gate.prefersOtherLeader(among: [2, 3]))
        #expect(!gate.prefersOtherLeader(among: [2]))
        gate.setMembersWithFullDisks(full: [3])
        #expect(!gate.prefersOtherLeader(among: [2, 3]))
    }

    @Test func `a tree that needs a quarter of the memory stops growth until it is smaller`() {
        var gate = SpacePolicy(
            1, of: .majority(voters: [1, 2, 3]), memory: MemoryPlan(totalBytes: 6_400))
        for (bytes, isFull) in [
            (1_600, false), (1_601, true), (1_550, true), (1_500, false), (1_600, false),
        ] {
            let wasFull = gate.isFullHere
            let hasChanged = gate.recordMemoryUse(treeBytes: bytes)
            #expect(gate.isFullHere == isFull)
            #expect(gate.refusesGrowth(leader: 2) == isFull)
            #expect(hasChanged == (isFull != wasFull))
        }
    }

    @Test(arguments: [(1_600, false), (2_200, false), (2_201, true)])
    func `fragmented memory above a quarter counts like the tree`(bytes: Int, isFull: Bool) {
        var gate = SpacePolicy(1, of: .majority(voters: [1]), memory: MemoryPlan(totalBytes: 6_400))
        gate.fragmentedBytes = bytes
        _ = gate.recordMemoryUse(treeBytes: 1_000)
        #expect(gate.isFullHere == isFull)
    }

    @Test(arguments: [
        (0, 800, false), (0, 801, true), (1_000, 300, false), (1_000, 301, true),
        (1_570, 25, false),
        (1_570, 26, true),
    ])
    func `keys get half of the space that the data leave`(data: Int, keys: Int, isRefused: Bool) {
        let gate = SpacePolicy(1, of: .majority(voters: [1]), memory: MemoryPlan(totalBytes: 6_400))
        #expect((gate.keyReserveLevel(keyBytes: keys, of: data + keys) != .unused) == isRefused)
    }

    /// The files of the kernel, and the memory that a process may use.
    private static let limits: [(files: [String: String], bytes: Int)] = [
        ([:], 8_000 << 10),
        (["/proc/self/cgroup": "0::/\n"], 8_000 << 10),
        (
            ["/proc/self/cgroup": "0::/a/b\n", "/sys/fs/cgroup/a/b/memory.max": "max\n"],
            8_000 << 10
        ),
        (
            [
                "/proc/self/cgroup": "0::/a/b\n", "/sys/fs/cgroup/a/b/memory.max": "5000\n",
                "/sys/fs/cgroup/a/memory.max": "4000\n",
            ], 4_000
        ),
        // In a container.
        (["/proc/self/cgroup": "0::/\n", "/sys/fs/cgroup/memory.max": "3000\n"], 3_000),
        (
            [
                "/proc/self/cgroup": "5:cpu:/\n4:memory:/docker/1a\n0::/\n",
                "/sys/fs/cgroup/memory/memory.limit_in_bytes": "2000\n",
            ], 2_000
        ),
        (
            [
                "/proc/self/cgroup": "5:cpu:/other\n4:memory:/a\n",
                "/sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n",
                "/sys/fs/cgroup/memory/a/memory.limit_in_bytes": "1000\n",
                "/sys/fs/cgroup/memory/other/memory.limit_in_bytes": "1\n",
            ], 1_000
        ),
    ]

    @Test(arguments: limits.indices)
    func `the memory is that of the machine or of the control group`(index: Int) throws {
        let disk = MemoryDisk()
        let (files, bytes) = Self.limits[index]
        let machine = ["/proc/meminfo": "MemTotal:       8000 kB\nMemFree:        10 kB\n"]
        for (path, content) in files.merging(machine, uniquingKeysWith: { first, _ in first }) {
            let parent = path.split(separator: "/").dropLast().joined(separator: "/")
            try disk.makeDirectory("/" + parent)
            try disk.replaceContent(of: path, with: Array(content.utf8))
        }
        #expect(ProcessMemory(on: disk).limitBytes == bytes)
    }

    @Test func `the real limit is found`() {
        #expect((1 << 20..<1 << 50).contains(ProcessMemory(on: PosixDisk()).limitBytes))
    }

    @Test func `the log between two snapshots uses little of a small disk or memory`() {
        var settings = NodeSettings(
            id: 1, ensemble: EnsembleMembers(quorum: .majority(voters: [1]), configText: []),
            directory: DataDirectory.Configuration(dataDirectory: "data"))
        settings.memory = MemoryPlan(totalBytes: 1 << 40)
        settings.fit(diskOf: 800 << 20)
        #expect(settings.replica.snapshots.bytes == 50 << 20)
        settings.memory = MemoryPlan(totalBytes: 320 << 20)
        settings.fit(diskOf: 1 << 40)
        #expect(settings.replica.snapshots.bytes == 40 << 20)
    }

    private static let growing: [Write] = [
        .put("/a", data: [], .none, nil),
        .create("/a", data: [], CreateOptions()),
        .setACL("/a", [], .none),
        .createSession(timeoutMs: 1),
        .transaction([TransactionStep(.check(path: "/a", version: -1))]),
        .transaction(
            [TransactionStep(.delete(path: "/a", version: -1))]
                + Array(repeating: TransactionStep(.check(path: "/a", version: -1)), count: 1_000)),
        .transaction([
            TransactionStep(.delete(path: "/a", version: -1)),
            TransactionStep(.setData(path: "/b", data: [], version: -1)),
        ]),
    ]
    private static let passing: [Write] = [
        .delete("/a", .none, recursive: true),
        .closeSession(SessionID(rawValue: 1)),
        .barrier,
        .transaction([
            TransactionStep(.check(path: "/a", version: 1)),
            TransactionStep(.delete(path: "/a", version: -1)),
        ]),
    ]

    @Test(arguments: growing.indices)
    func `what adds something grows`(index: Int) {
        #expect(Self.growing[index].causesGrowth(for: Caller(identities: [])))
    }

    @Test func `the record of a key grows, unless its write deletes a znode`() {
        var caller = Caller(identities: [])
        caller.key = (IdempotencyKey([1], owner: .sha256([])), fingerprint: [])
        let check = TransactionStep(.check(path: "/a", version: 1))
        let delete = TransactionStep(.delete(path: "/a", version: 1))
        #expect(Write.transaction([check]).causesGrowth(for: caller))
        #expect(!Write.transaction([check, delete]).causesGrowth(for: caller))
    }

    @Test(arguments: passing.indices)
    func `what takes away does not`(index: Int) {
        #expect(!Self.passing[index].causesGrowth(for: Caller(identities: [])))
    }
}

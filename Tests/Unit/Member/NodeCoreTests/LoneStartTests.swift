import Jute
import Logging
import NodeCore
import Simulation
import Storage
import Testing
import Zab
import ZnodeTree

/// Machines where a node ran alone become members of one ensemble.
@Suite struct LoneStartTests {
    private let disk = MemoryDisk()

    private func open(
        _ id: PeerID = 1, voters: Set<PeerID>, membership: Membership = Membership(),
        clusterID: String? = nil
    ) throws(StorageError) -> OpenedNode {
        disk.restart()
        var directory = DataDirectory.Configuration(dataDirectory: "data")
        directory.preallocationBytes = 0
        var settings = NodeSettings(
            id: id, ensemble: EnsembleMembers(quorum: .majority(voters: voters)),
            directory: directory)
        settings.membership = membership
        settings.clusterName = clusterID
        return try OpenedNode.open(
            settings, on: disk, now: 0, logger: Logger(label: "") { _ in SwiftLogNoOpLogHandler() })
    }

    /// Without this file, the data of a first start count only after a leader has confirmed them.
    private func allowInitialVote() throws {
        try disk.makeDirectory("data")
        try disk.replaceContent(of: "data/initialize", with: [])
    }

    /// A first start in which these znodes are created, in the first epoch.
    private func start(voters: Set<PeerID>, creating paths: [ZnodePath]) throws {
        var opened = try open(voters: voters)
        try opened.epochs.setAccepted(1)
        try opened.epochs.setCurrent(1)
        guard var log = opened.log.take() else { preconditionFailure("the log is taken once") }
        for (index, path) in paths.enumerated() {
            let zxid = Zxid(epoch: 1, counter: UInt32(index + 1))
            let create = CreateTxn(
                path: path, data: [], acl: ACL.open,
                mode: .ordinary(ephemeral: false, create2: false), parentCVersion: -1)
            let header = TxnHeader(
                session: SessionID(rawValue: 9), cxid: 1, zxid: zxid, time: 1_700_000_000_000,
                type: .create)
            let record = TxnRecord(header: header, txn: .create(create), digest: nil)
            try log.append([Proposal(zxid: zxid, payload: record.payload)])
        }
        try log.sync()
    }

    private var ownLine: Membership {
        get throws { try Membership(servers: [Server(id: 1, parsing: "a:2888:3888")]) }
    }

    private static let own: [ZnodePath] = ["/aviary", "/aviary/nodes", "/aviary/nodes/1"]

    @Test(arguments: [1, 2] as [PeerID])
    func `a node that ran alone for no client starts as a new member`(id: PeerID) throws {
        try start(voters: [1], creating: Self.own)
        // The second start finds what the first one has left.
        for _ in 0..<2 {
            let opened = try open(id, voters: [1, 2, 3])
            let state = opened.peer.state
            #expect(state.integrity == .empty)
            #expect(state.log.lastLogged == .zero)
            // With an epoch of its own, it could win against members that have data.
            #expect(state.acceptedEpoch == 0 && state.currentEpoch == 0)
        }
    }

    /// The observer has the same data. Beside an empty node, it would never find a leader.
    @Test func `the only voter keeps its data if it had an observer`() throws {
        try start(voters: [1], creating: Self.own)
        let servers = [
            try Server(id: 1, parsing: "a:2888:3888"),
            try Server(id: 2, parsing: "b:2888:3888:observer"),
        ]
        _ = try open(voters: [1], membership: Membership(servers: servers))
        let state = try open(voters: [1, 2]).peer.state
        #expect(state.integrity == .trusted)
        #expect(state.log.lastLogged == Zxid(epoch: 1, counter: 3))
    }

    @Test func `a member of three does not start alone, because it may lack writes`() throws {
        try allowInitialVote()
        try start(voters: [1, 2, 3], creating: Self.own)
        #expect(throws: StorageError.self) { _ = try open(voters: [1]) }
        #expect(try open(voters: [1, 2, 3]).peer.state.integrity == .trusted)
        // Members are removed one at a time.
        _ = try open(voters: [1, 2])
        // With weights, one of two voters can lack writes too.
        #expect(throws: StorageError.self) { _ = try open(voters: [1]) }
        #expect(throws: StorageError.self) { _ = try open(voters: [1], membership: ownLine) }
        try allowInitialVote()
        for _ in 0..<2 { _ = try open(voters: [1], membership: ownLine) }
    }

    @Test func `what a client has written stays, even at the end of the log`() throws {
        try start(voters: [1], creating: Self.own + ["/client"])
        for _ in 0..<2 {
            let opened = try open(voters: [1, 2, 3])
            let state = opened.peer.state
            #expect(state.integrity == .trusted)
            #expect(state.log.lastLogged == Zxid(epoch: 1, counter: 4))
        }
    }

    /// Otherwise, observers without the newest writes could elect a leader among themselves.
    @Test func `an observer that becomes a voter first needs a leader's state`() throws {
        try allowInitialVote()
        try start(voters: [2, 3], creating: Self.own + ["/client"])
        #expect(try open(voters: [2, 3]).peer.state.integrity == .trusted)
        for _ in 0..<2 {
            let state = try open(voters: [1, 2, 3]).peer.state
            #expect(state.integrity == .mayHaveLost(bound: nil))
            #expect(state.log.lastLogged == Zxid(epoch: 1, counter: 4), "the data stay")
        }
    }

    /// From one voter to two: the old voter needs a vote, and the administrator knows this.
    @Test func `an observer with the file initialize votes immediately`() throws {
        try allowInitialVote()
        try start(voters: [2], creating: Self.own + ["/client"])
        try allowInitialVote()
        #expect(try open(voters: [1, 2]).peer.state.integrity == .trusted)
        #expect(try open(voters: [1, 2]).peer.state.integrity == .trusted, "and also later")
    }

    @Test func `a start that is held does not use up the file initialize`() throws {
        try allowInitialVote()
        try start(voters: [2], creating: Self.own + ["/client"])
        _ = try open(voters: [2], clusterID: "prod")
        try allowInitialVote()
        #expect(try open(voters: [1, 2], clusterID: "prd").hold == .otherName)
        #expect(try open(voters: [1, 2], clusterID: "prod").peer.state.integrity == .trusted)
    }

    @Test(arguments: [true, false])
    func `data of a ZooKeeper ensemble need a line, also if the log ends at the snapshot`(
        isQuiet: Bool
    ) throws {
        try allowInitialVote()
        try start(voters: [1, 2, 3], creating: ["/client"])
        disk.restart()
        if isQuiet {
            let directory = try DataDirectory(.init(dataDirectory: "data"), on: disk)
            try directory.snapshots.write(directory.newestTree())
        }
        for name in try disk.names(in: "data/version-2") where name.hasPrefix("aviary.") {
            try disk.remove("data/version-2/" + name)
        }
        let error = #expect(throws: StorageError.self) { _ = try open(voters: [1]) }
        #expect(error?.description.contains("come from a ZooKeeper ensemble") == true)
        let state = try open(voters: [1], membership: ownLine).peer.state
        #expect(state.integrity == .trusted)
        #expect(state.maxLostTransactions == 100, "ZooKeeper was the last leader")
    }

    @Test func `by default, no committed transaction may be discarded`() throws {
        try start(voters: [1], creating: ["/client"])
        #expect(try open(voters: [1]).peer.state.maxLostTransactions == 0)
    }

    @Test func `the observer of a single voter does not start without lines`() throws {
        try allowInitialVote()
        try start(voters: [2], creating: Self.own + ["/client"])
        #expect(throws: StorageError.self) { _ = try open(voters: [1]) }
    }

    /// Perhaps all voters are lost, and an administrator goes on with the data of an observer.
    @Test func `an observer that continues alone keeps its data, also with new members`() throws {
        try allowInitialVote()
        try start(voters: [2, 3], creating: Self.own + ["/client"])
        #expect(throws: StorageError.self) { _ = try open(voters: [1]) }
        #expect(throws: StorageError.self) { _ = try open(voters: [1], membership: ownLine) }
        try allowInitialVote()
        for voters: Set<PeerID> in [[1], [1, 4], [1, 4, 5]] {
            let state = try open(voters: voters, membership: ownLine).peer.state
            #expect(state.integrity == .trusted)
            #expect(state.log.lastLogged == Zxid(epoch: 1, counter: 4))
        }
    }
}

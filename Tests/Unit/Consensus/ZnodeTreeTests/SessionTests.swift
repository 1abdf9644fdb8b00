import Jute
import Testing
import ZnodeTree

/// docs/internals/zookeeper/semantics.md, "Ephemerals" and "Sessions".
@Suite struct SessionTests {
    static let other = SessionID(rawValue: 0x200)

    @Test func `closing a session deletes its ephemerals in one transaction`() {
        var leader = Leader(sessions: [Leader.session, Self.other])
        leader.create("/p")
        leader.create("/p/1", mode: .ephemeral)
        leader.create("/p/2", mode: .ephemeral)
        leader.create("/p/3", mode: .ephemeral, session: Self.other)
        #expect(leader.tree.ephemerals(of: Leader.session) == ["/p/1", "/p/2"])
        let result = leader.perform(.closeSession)
        #expect(result.changes.map(\.path) == ["/p/1", "/p/2"])
        #expect(result.changes.map(\.position) == [0, 1])
        #expect(leader.tree.names(below: "/p") == [Array("3".utf8)])
        #expect(leader.tree.stat(of: "/p")?.pzxid == leader.zxid)
        #expect(leader.tree.timeout(of: Leader.session) == nil)
        #expect(leader.tree.timeout(of: Self.other) == 8000)
        #expect(leader.tree.ephemeralCount == 1)
    }

    @Test func `a session is closed although its paths do not fit into a record`() {
        var leader = Leader()
        for number in [2, 3, 1] {
            let path = ZnodePath(
                bytes: Array("/\(number)".utf8) + repeatElement(0x61, count: 900_000))
            let create = CreateTxn(
                path: path, data: [], acl: ACL.open,
                mode: .ordinary(ephemeral: true, create2: true),
                parentCVersion: -1)
            leader.tree.applyAsIs(.create(create), &leader.zxid)
        }
        leader = Leader(tree: leader.tree)
        #expect(leader.perform(.closeSession).changes.map { $0.path.bytes[1] } == Array("123".utf8))
        #expect(leader.tree.ephemeralCount == 0 && leader.tree.timeout(of: Leader.session) == nil)
    }

    @Test func `pending creates are closed too, pending deletes are not`() {
        var leader = Leader()
        leader.create("/applied", mode: .ephemeral)
        leader.create("/gone", mode: .ephemeral)
        leader.prepare(.success(.delete(path: "/gone", version: -1)))
        leader.prepare(.success(.create("/pending", mode: .ephemeral)))
        leader.prepare(.success(.create("/fleeting", mode: .ephemeral)))
        leader.prepare(.success(.delete(path: "/fleeting", version: -1)))
        leader.prepare(
            .success(
                .multi([.create("/never", mode: .ephemeral), .delete(path: "/x", version: 0)])))
        leader.prepare(.success(.set("/applied", "changed")))
        let record = leader.prepare(.success(.closeSession))
        #expect(record.txn == .closeSession(paths: ["/applied", "/pending"]))
        leader.applyQueued()
        #expect(leader.tree.ephemeralCount == 0)
        #expect(leader.tree.nodeCount == 4)
    }

    @Test func `a closing session cannot write (ZOOKEEPER-1208)`() {
        var leader = Leader()
        leader.prepare(.success(.closeSession))
        #expect(
            leader.prepare(.success(.create("/a", mode: .ephemeral))).txn
                == .error(.sessionExpired))
        #expect(!leader.preparer.isLive(Leader.session, in: leader.tree))
        leader.applyQueued()
        #expect(leader.code(.create("/a")) == .sessionExpired)
    }

    @Test func `a session can write before its creation is applied`() {
        var leader = Leader(sessions: [])
        leader.prepare(.success(.createSession(timeoutMs: 4000)))
        let record = leader.prepare(.success(.create("/a", mode: .ephemeral)))
        #expect(record.header.type == .create2)
        leader.applyQueued()
        #expect(leader.tree.ephemerals(of: Leader.session) == ["/a"])
    }

    @Test func `an id in use does not become a second session`() {
        var leader = Leader()
        #expect(leader.code(.createSession(timeoutMs: 1)) == .badArguments)
        #expect(leader.tree.timeout(of: Leader.session) == 8000)
    }

    @Test func `an unknown session is closed all the same`() {
        var leader = Leader()
        let digest = leader.tree.digest
        #expect(leader.perform(.closeSession, session: Self.other).error == .ok)
        #expect(leader.tree.digest == digest)
    }

    @Test func `anybody with the permission may delete an ephemeral`() {
        var leader = Leader(sessions: [Leader.session, Self.other])
        leader.create("/e", mode: .ephemeral)
        #expect(leader.code(.delete(path: "/e", version: -1), session: Self.other) == .ok)
        #expect(leader.tree.ephemerals(of: Leader.session) == [])
    }

    @Test func `no session gets more ephemerals than its closeSession can list (ZOOKEEPER-4306)`()
        throws
    {
        var leader = Leader()
        let long = String(repeating: "n", count: 100_000)
        var created = 0
        while leader.code(.create(ZnodePath("/\(created)\(long)"), mode: .ephemeral)) == .ok {
            created += 1
            try #require(created < 30)
        }
        #expect(created == 20)
        #expect(leader.code(.create(ZnodePath("/p\(long)"))) == .ok)
        #expect(leader.code(.create("/short", mode: .ephemeral)) == .ok)
        let record = leader.prepare(.success(.closeSession))
        #expect(record.payload.count <= juteMaximumLength)
        #expect(record.header.type == .closeSession)
        leader.applyQueued()
        #expect(leader.tree.ephemeralCount == 0)
    }

    @Test func `a closeSession without a list deletes what the session owns`() {
        var applied = AppliedTree()
        let session = SessionID(rawValue: 1)
        applied.apply(.createSession(timeoutMs: 1))
        applied.create("/a", mode: .ephemeral)
        applied.create("/b", mode: .ephemeral)
        let result = applied.apply(.closeSession(paths: nil))
        #expect(result.changes.map(\.path) == ["/a", "/b"])
        #expect(applied.tree.ephemerals(of: session) == [])
    }

    @Test func `ephemerals whose session is unknown are reported`() {
        var applied = AppliedTree()
        applied.create("/a", mode: .ephemeral, session: SessionID(rawValue: 9))
        #expect(applied.tree.orphanedOwners == [SessionID(rawValue: 9)])
        applied.apply(.closeSession(paths: nil), session: SessionID(rawValue: 9))
        #expect(applied.tree.orphanedOwners == [])
    }
}

@Suite struct SessionTrackerTests {
    static let session = SessionID(rawValue: 1)

    @Test func `a session expires at the end of the tick in which its timeout has passed`() {
        var tracker = SessionTracker(tickMs: 2000)
        tracker.track(Self.session, timeoutMs: 4000, now: 1000)
        #expect(tracker.takeExpired(now: 5999) == [])
        #expect(tracker.takeExpired(now: 6000) == [Self.session])
        #expect(tracker.isClosing(Self.session))
        #expect(tracker.takeExpired(now: 60_000) == [])
    }

    @Test func `a touch gives a full timeout, but not to a closing session`() {
        var tracker = SessionTracker(tickMs: 2000)
        tracker.track(Self.session, timeoutMs: 4000, now: 0)
        #expect(tracker.touch(Self.session, timeoutMs: 4000, now: 5000) == true)
        #expect(tracker.takeExpired(now: 9999) == [])
        tracker.markClosing(Self.session)
        #expect(tracker.touch(Self.session, timeoutMs: 4000, now: 9999) == false)
        #expect(tracker.takeExpired(now: 100_000) == [])
        tracker.remove(Self.session)
        #expect(tracker.touch(Self.session, timeoutMs: 4000, now: 9999) == false)
    }

    @Test func `a touch that was long on its way takes nothing from a session`() {
        var tracker = SessionTracker(tickMs: 10)
        tracker.track(Self.session, timeoutMs: 4000, now: 0)
        #expect(tracker.touch(Self.session, timeoutMs: 1000, now: 500) == true)
        #expect(tracker.takeExpired(now: 4000) == [])
        #expect(tracker.takeExpired(now: 4010) == [Self.session])
    }

    @Test func `after a pause, a leader gives all sessions time to be renewed`() {
        var tracker = SessionTracker(tickMs: 1_000)
        tracker.track(Self.session, timeoutMs: 4_000, now: 0)
        #expect(tracker.takeExpired(now: 1_000) == [])
        // Renewals of eight seconds wait to be read.
        #expect(tracker.takeExpired(now: 9_000) == [])
        #expect(tracker.touch(Self.session, timeoutMs: 4_000, now: 9_000) == true)
        for now in stride(from: 9_500, through: 13_500, by: 500) {
            #expect(tracker.takeExpired(now: Int64(now)) == [])
        }
        #expect(tracker.takeExpired(now: 14_000) == [Self.session])
    }

    @Test func `a session that nobody heard of for a while has one more timeout, and not another`()
    {
        var tracker = SessionTracker(tickMs: 1_000)
        let session = SessionID(rawValue: 1)
        tracker.track(session, timeoutMs: 4_000, now: 0)
        tracker.grantGracePeriod(for: 2, now: 8_000)
        tracker.grantGracePeriod(for: 2, now: 10_000)
        for now in stride(from: Int64(8_000), through: 12_500, by: 500) {
            #expect(tracker.takeExpired(now: now).isEmpty)
        }
        #expect(tracker.takeExpired(now: 13_000) == [session])
    }

    @Test func `the loss of one learner does not use up the grace for another`() {
        var tracker = SessionTracker(tickMs: 1_000)
        let session = SessionID(rawValue: 1)
        tracker.track(session, timeoutMs: 4_000, now: 0)
        tracker.grantGracePeriod(for: 2, now: 8_000)
        tracker.grantGracePeriod(for: 3, now: 17_000)
        tracker.grantGracePeriod(for: 2, now: 19_000)
        for now in stride(from: Int64(17_000), through: 21_500, by: 500) {
            #expect(tracker.takeExpired(now: now).isEmpty)
        }
        #expect(tracker.takeExpired(now: 22_000) == [session])
    }

    @Test func `repeated pauses add no more than their own time to a session`() {
        var tracker = SessionTracker(tickMs: 2_000)
        tracker.track(Self.session, timeoutMs: 4_000, now: 0)
        // Eight pauses of 1.1 s. The timeout then ends at 12.8 s.
        let looks = Array(stride(from: Int64(0), through: 8_800, by: 1_100))
        for now in looks + stride(from: 9_000, to: 14_000, by: 500) {
            #expect(tracker.takeExpired(now: now) == [])
        }
        #expect(tracker.takeExpired(now: 14_000) == [Self.session])
    }

    @Test func `short pauses within the timeout do not prevent that a long one is added`() {
        var tracker = SessionTracker(tickMs: 2_000)
        tracker.track(Self.session, timeoutMs: 15_000, now: 0)
        for now in Array(stride(from: Int64(0), through: 11_000, by: 1_100)) + [60_000] {
            #expect(tracker.takeExpired(now: now) == [])
        }
    }

    @Test func `a leader that pauses all the time ends dead sessions, and keeps live ones`() {
        var tracker = SessionTracker(tickMs: 1_000)
        let (dead, live) = (SessionID(rawValue: 1), SessionID(rawValue: 2))
        for session in [dead, live] { tracker.track(session, timeoutMs: 4_000, now: 0) }
        var ends: [SessionID: Int64] = [:]
        for now in stride(from: Int64(0), through: 100_000, by: 5_000) {
            for session in tracker.takeExpired(now: now) { ends[session] = now }
            if now.isMultiple(of: 10_000) { tracker.touch(live, timeoutMs: 4_000, now: now) }
        }
        #expect(ends == [dead: 30_000])
    }

    @Test func `a pause shorter than the timeout ends nobody either`() {
        var tracker = SessionTracker(tickMs: 2_000)
        tracker.track(Self.session, timeoutMs: 4_000, now: 1_900)
        #expect(tracker.takeExpired(now: 3_400) == [])
        #expect(tracker.takeExpired(now: 6_900) == [])
        #expect(tracker.touch(Self.session, timeoutMs: 4_000, now: 6_901) == true)
    }

    @Test func `no session ends while a server that may have heard of it is silent`() {
        var tracker = SessionTracker(tickMs: 2_000)
        tracker.track(Self.session, timeoutMs: 4_000, now: 1_000)
        for now in stride(from: 5_000 as Int64, through: 9_000, by: 500) {
            #expect(tracker.takeExpired(now: now, reportedAt: 5_000) == [])
        }
        #expect(tracker.takeExpired(now: 9_500, reportedAt: 6_000) == [Self.session])
    }

    @Test func `sessions of many ticks expire together after a long pause, in order`() {
        var tracker = SessionTracker(tickMs: 10)
        for id in (1...100).reversed() {
            tracker.track(SessionID(rawValue: Int64(id)), timeoutMs: Int32(id * 7), now: 0)
        }
        #expect(tracker.takeExpired(now: 10_000).map(\.rawValue) == Array(1...100))
    }

    @Test func `the owner is where the session was used last`() {
        var tracker = SessionTracker(tickMs: 10)
        #expect(tracker.owner(of: Self.session) == nil)
        tracker.track(Self.session, timeoutMs: 7, now: 0)
        tracker.setOwner(3, of: Self.session)
        #expect(tracker.owner(of: Self.session) == 3)
        tracker.setOwner(4, of: SessionID(rawValue: 77))
        #expect(tracker.owner(of: SessionID(rawValue: 77)) == nil)
    }

    @Test func `ids carry the server and the clock, and none is given out twice`() {
        var generator = SessionIDGenerator(serverID: 1, clockMs: 0x16_9DB4)
        let first = generator.next(isSigned: false) { _ in false }
        #expect(first.rawValue == 0x0100_0016_9DB4_0000 && !first.isSigned)
        let second = generator.next(isSigned: false) { $0.rawValue == first.rawValue + 1 }
        #expect(second.rawValue == first.rawValue + 2)
        #expect(generator.next { _ in false }.rawValue == 0x0180_0016_9DB4_0003)
    }
}

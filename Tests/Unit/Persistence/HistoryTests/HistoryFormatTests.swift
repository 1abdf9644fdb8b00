import Foundation
import History
import Jute
import Simulation
import Storage
import Testing
import ZnodeTree

/// What is in the files, and what a start makes of files of another time.
@Suite struct HistoryFormatTests {
    /// Written by the version whose records had a copy of the ACL for each znode: `/a` is created, gets
    /// an ACL, and then a child.
    private static let withCopies = """
        QVZISQAAAAIAAAAAAAAAAAAAAQYUpBRcAQAAAAEAAAAEAAABooMjWOEBooMjUw4AAAAAAA8AAAABAAAAAAAAAAAC\
        L2EAAAABAAAABAAAAAEAAAAEAAABooMjWOEAAAGigyNY4QAAAAAAAAAAAAAAAAAAAAAAAAAAAAAABQAAAAAAAAAB\
        AAAABAABAAAABWZpcnN0AQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAEAAAAAAAAAAAAA\
        AAAAAAAAAAAAAwAAAAEAAAAEAAEAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\
        AAAAAAAAAAAAAAAAAAIAAAABAAAAAQAAAPGRy6OFAQAAAAEAAAAFAAABooMjWOoBooMjUw4AAAAAAAcAAAABAgAA\
        AAAAAAACL2EAAAABAAAABAAAAAEAAAAEAAABooMjWOEAAAGigyNY4QAAAAAAAAAAAAAAAQAAAAAAAAAAAAAABQAA\
        AAAAAAABAAAABAAAAAAAAQAAAB8AAAACaXAAAAAJMTI3LjAuMC4x/////wAAAAABAAAABAAAAAEAAAAEAAABooMj\
        WOEAAAGigyNY4QAAAAAAAAAAAAAAAAAAAAAAAAAAAAAABQAAAAAAAAABAAAABAAAAAEAAAAfAAAABXdvcmxkAAAA\
        BmFueW9uZQAAAR8J9loHAQAAAAEAAAAGAAABooMjWPIBooMjUw4AAAAAAA8AAAABAAAAAAAAAAAEL2EvYgAAAAEA\
        AAAGAAAAAQAAAAYAAAGigyNY8gAAAaKDI1jyAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAABAAAAAAAAAAEAAAAGAAEA\
        AAABeAEAAAABAAAABAAAAAEAAAAEAAABooMjWOEAAAGigyNY4QAAAAAAAAABAAAAAQAAAAAAAAAAAAAABQAAAAEA\
        AAABAAAABgAAAAAAAQAAAB8AAAACaXAAAAAJMTI3LjAuMC4xAAAAAQAAAAQAAAABAAAABAAAAaKDI1jhAAABooMj\
        WOEAAAAAAAAAAAAAAAEAAAAAAAAAAAAAAAUAAAAAAAAAAQAAAAQ=
        """

    @Test func `files with copies of ACLs are read`() async throws {
        let bytes = try #require(Data(base64Encoded: HistoryFormatTests.withCopies))
        let recorder = try Recorder()
        recorder.history.close()
        let path = "/data/history/events.0000000000000000"
        try recorder.disk.open(path, .replace).write(Array(bytes), at: 0)
        try recorder.restart(from: Zxid(epoch: 1, counter: 6))
        let all = try #require(await recorder.read(after: .zero))
        let acl = [ACL(.all, Identity(scheme: "ip", id: "127.0.0.1"))]
        try #require(all.map(\.zxid.counter) == [4, 5, 6])
        #expect(all.flatMap(\.changes).map(\.path) == ["/a", "/a", "/a/b"])
        #expect(all[0].changes[0].znode.acl == ACL.open)
        #expect(all[1].changes[0].znode.acl == acl)
        #expect(all[1].changes[0].replaced.acl == ACL.open)
        #expect(all[2].changes[0].parent?.acl == acl)
        #expect(all[2].changes[0].data == Array("x".utf8))
    }

    @Test func `a file that a power failure left without its header costs nothing`() async throws {
        let recorder = try Recorder(segmentBytes: 2_000)
        recorder.write(30)
        recorder.history.sync(through: recorder.last)
        recorder.history.close()
        for content in [[], [UInt8](repeating: 0, count: 16)] {
            let path = "/data/history/events.\(recorder.last)"
            try recorder.disk.open(path, .replace).write(content, at: 0)
            try recorder.restart(from: recorder.last)
            #expect(recorder.history.floor == .zero)
            #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
            recorder.write(1)
            recorder.history.sync(through: recorder.last)
            #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
        }
    }

    @Test func `what is not known to be committed is not told after a start`() async throws {
        for segmentBytes in [1 << 20, 500] {
            let recorder = try Recorder(segmentBytes: segmentBytes)
            recorder.write(30)
            let committed = Zxid(epoch: 1, counter: 20)
            recorder.history.close()
            let history = try Recorder.open(
                recorder.disk, from: committed, 1 << 20, segmentBytes, committed: committed)
            #expect(history.floor == .zero)
            #expect(history.last == committed)
            recorder.use(history)
            #expect(
                await recorder.read(after: .zero)
                    == recorder.expected(after: .zero).filter { $0.zxid <= committed })
        }
    }

    @Test func `a start that cuts the file tells all that is left`() async throws {
        let recorder = try Recorder(windowBytes: 1_000)
        recorder.write(10)
        recorder.keepsUp = false
        // Committed, and of no interest to the history.
        recorder.apply(.error(.noNode))
        let committed = recorder.last
        recorder.write(3)
        recorder.history.sync(through: committed)
        recorder.history.close()
        let history = try Recorder.open(
            recorder.disk, from: committed, 1_000, 1 << 16, committed: committed)
        recorder.use(history)
        let expected = recorder.expected(after: .zero).filter { $0.zxid <= committed }
        #expect(await recorder.read(after: .zero) == expected)
        #expect(history.floor == .zero)
    }

    @Test func `a hole is remembered if the file that begins after it is torn`() async throws {
        let recorder = try Recorder(segmentBytes: 2_000)
        recorder.write(20)
        recorder.history.restart(at: recorder.last)
        recorder.history.sync(through: recorder.last)
        recorder.history.close()
        try recorder.disk.open("/data/history/events.\(recorder.last)", .update).resize(to: 3)
        try recorder.restart(from: recorder.last)
        #expect(await recorder.hole?.lastBefore != nil)
        #expect(recorder.history.floor == recorder.last)
    }
}

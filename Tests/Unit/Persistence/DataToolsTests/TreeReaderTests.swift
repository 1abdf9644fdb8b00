import Jute
import Simulation
import Testing
import ZnodeTree

@testable import Storage

/// `TreeReader` uses two threads. It must find the same as `SnapshotLoader`, which uses one.
@Suite struct TreeReaderTests {
    private enum Outcome: Equatable {
        case tree(body: [UInt8], digest: UInt64, used: Int)
        case refused(SnapshotError)
        case needsMore
    }

    private static func body() throws -> [UInt8] {
        var recorder = try DataRecorder.open(on: MemoryDisk())
        try recorder.fill(12, below: "/a")
        return bytes(of: recorder.tree)
    }

    private func loaded(_ body: [UInt8]) -> Outcome {
        var loader = SnapshotLoader()
        do throws(SnapshotError) {
            guard case .complete(let unused) = try loader.consume(body) else { return .needsMore }
            let tree = try loader.finish(lastApplied: .zero)
            return .tree(body: bytes(of: tree), digest: tree.digest, used: body.count - unused)
        } catch {
            return .refused(error)
        }
    }

    private func read(_ body: [UInt8], inPiecesOf size: Int) throws -> Outcome {
        var reader = TreeReader(SnapshotName(.zero))
        do {
            for start in stride(from: 0, to: body.count, by: size) {
                let piece = body[start...].prefix(size)
                guard let used = try piece.withUnsafeBytes({ try reader.consume($0) }) else {
                    continue
                }
                let tree = try #require(reader.tree)
                return .tree(body: bytes(of: tree), digest: tree.digest, used: start + used)
            }
            // `SnapshotReader` does this too if a file ends too early.
            _ = try reader.consume(UnsafeRawBufferPointer(start: nil, count: 0))
            return .needsMore
        } catch let error as SnapshotError {
            return .refused(error)
        }
    }

    @Test(arguments: [1, 7, 100, 1_000, 1 << 20])
    func `pieces of any size give the same tree`(size: Int) throws {
        let body = try Self.body()
        guard case .tree(body, _, body.count) = try read(body + [1, 2, 3], inPiecesOf: size) else {
            Issue.record("the tree differs")
            return
        }
    }

    @Test func `damage at any byte has the same result as with one thread`() throws {
        let body = try Self.body()
        var errors: Set<String> = []
        for index in body.indices {
            var damaged = body
            damaged[index] ^= 0x41
            let expected = loaded(damaged)
            #expect(try read(damaged, inPiecesOf: 300) == expected, "byte \(index)")
            if case .refused(let error) = expected { errors.insert(error.description) }
        }
        // Both threads have found errors.
        #expect(errors.contains { $0.contains("cannot be read") })
        #expect(errors.contains { $0.contains("no parent before /a") })
    }

    @Test func `a file that is damaged and cut off is refused for its first error`() throws {
        var body = try Self.body()
        let path = try #require(body.firstRange(of: "/a/".utf8))
        body[path.lowerBound + 1] = UInt8(ascii: "b")
        let disk = MemoryDisk()
        let store = try DataDirectory(.init(dataDirectory: "data"), on: disk).snapshots
        var writer = try store.begin(.zero)
        try writer.append(body)
        let name = try writer.finish(digest: nil)
        try disk.open(store.path(of: name), .update).resize(to: body.count - 20)
        var reader = TreeReader(name)
        let error = #expect(throws: StorageError.self) {
            try store.read(name) { try reader.consume($0) }
        }
        #expect(error?.description.contains("there is no parent before /b/") == true)
    }

    @Test func `a start reads a file of several pieces`() throws {
        let disk = MemoryDisk()
        var recorder = try DataRecorder.open(on: disk)
        for number in 0..<5 {
            let value = String(repeating: "\(number)", count: 900_000)
            try recorder.perform(.create(ZnodePath("/large\(number)"), value))
        }
        try recorder.snapshot()
        let expected = try #require(recorder.finish().last)
        let directory = try DataDirectory(.init(dataDirectory: "data"), on: disk)
        let (tree, state) = try directory.recoverTree { _ in }
        #expect(state.damage.isEmpty && tree.lastApplied == expected.zxid)
        #expect(tree.digest == expected.digest && tree.digest == tree.recomputedDigest())
    }
}

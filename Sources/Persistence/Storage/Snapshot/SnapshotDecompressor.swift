private import CSnappy
private import CZlib
import Jute

/// Reads a snapshot that ZooKeeper has compressed, from its start to its end.
///
/// `@unchecked Sendable` is correct, because a reader waits for one piece before it asks for the next.
package final class SnapshotDecompressor: @unchecked Sendable {
    private let file: any DiskFile
    private let path: String
    private var position = 0
    private var hasEnded = false
    /// Nil for snappy. zlib remembers this address.
    private let gzip: UnsafeMutablePointer<z_stream>?

    /// snappy-java begins with eight bytes of magic and two versions.
    private static let snappyHeaderBytes = 16
    /// Its blocks have 32 KiB.
    private static let maxBlockBytes = 16 << 20

    package init(_ file: any DiskFile, at path: String, isGzip: Bool) {
        self.file = file
        self.path = path
        gzip = isGzip ? .allocate(capacity: 1) : nil
        guard let gzip else {
            position = Self.snappyHeaderBytes
            return
        }
        gzip.initialize(to: z_stream())
        let code = CZlibBeginGzip(gzip)
        precondition(code == Z_OK, "zlib has no memory")
    }

    deinit {
        guard let gzip else { return }
        inflateEnd(gzip)
        gzip.deallocate()
    }

    /// The next bytes. They are fewer than `count` only at the end.
    ///
    /// - Throws: `.damagedSnapshot`, `.disk`.
    package func next(atLeast count: Int) throws(StorageError) -> [UInt8] {
        var piece: [UInt8] = []
        while piece.count < count, !hasEnded {
            if let gzip { piece += try inflateNext(gzip) } else { piece += try snappyBlock() }
        }
        return piece
    }

    /// Reads all the rest, and returns its size.
    func countRest() throws(StorageError) -> Int {
        var size = 0
        while !hasEnded { size += try next(atLeast: 1).count }
        return size
    }

    private var damage: StorageError {
        .damagedSnapshot(path: path, problem: "it cannot be unpacked after byte \(position)")
    }

    private func inflateNext(_ stream: UnsafeMutablePointer<z_stream>) throws(StorageError)
        -> [UInt8]
    {
        let input = try file.read(64 << 10, at: position)
        var code = Z_OK
        let output = [UInt8](unsafeUninitializedCapacity: 1 << 20) { space, count in
            input.withUnsafeBufferPointer { input in
                stream.pointee.next_in = input.baseAddress
                stream.pointee.avail_in = UInt32(input.count)
                stream.pointee.next_out = space.baseAddress
                stream.pointee.avail_out = UInt32(space.count)
                code = inflate(stream, Z_NO_FLUSH)
            }
            count = space.count - Int(stream.pointee.avail_out)
        }
        guard code == Z_OK || code == Z_STREAM_END else { throw damage }
        position += input.count - Int(stream.pointee.avail_in)
        hasEnded = code == Z_STREAM_END
        return output
    }

    /// Each block follows its length.
    private func snappyBlock() throws(StorageError) -> [UInt8] {
        let head = try file.read(4, at: position)[...]
        hasEnded = head.isEmpty
        if hasEnded { return [] }
        let length = head.count == 4 ? Int(head.loadBigEndian(UInt32.self, at: 0)) : 0
        guard 1...Self.maxBlockBytes ~= length else { throw damage }
        let block = try file.read(length, at: position + 4)
        var size = 0
        guard snappy_uncompressed_length(block, block.count, &size) == SNAPPY_OK,
            size <= Self.maxBlockBytes
        else { throw damage }
        var output = [UInt8](repeating: 0, count: size)
        guard snappy_uncompress(block, block.count, &output, &size) == SNAPPY_OK else {
            throw damage
        }
        position += 4 + length
        return output
    }
}

import Foundation
import Synchronization

/// Something that was tried.
enum Input: Codable, Sendable {
    case request(Request)
    /// For one of the parsers.
    case bytes(parser: String, Data)
    /// The seed of a TLS connection in memory.
    case records(seed: UInt64)
    /// The seed of a connection to the HTTP server.
    case framing(seed: UInt64)
    /// What the inputs behind it damage.
    case disk([String: Data])
    /// Other content for one of its files.
    case damage(path: String, Data)
}

/// Inputs, written down before they are tried: what is in the file survives the end of the process.
final class Journal: Sendable {
    private let path: String
    private let file: Mutex<FileHandle>

    init(_ path: String) throws {
        self.path = path
        let folder = URL(fileURLWithPath: path).deletingLastPathComponent()
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        guard FileManager.default.createFile(atPath: path, contents: nil),
            let handle = FileHandle(forWritingAtPath: path)
        else { throw CocoaError(.fileWriteUnknown) }
        file = Mutex(handle)
    }

    /// What came before has done no harm.
    func beginAnew() throws {
        try file.withLock { try $0.truncate(atOffset: 0) }
    }

    func add(_ input: Input) throws {
        let line = try JSONEncoder().encode(input) + [UInt8(ascii: "\n")]
        try file.withLock { try $0.write(contentsOf: line) }
    }

    static func read(_ path: String) throws -> [Input] {
        try Data(contentsOf: URL(fileURLWithPath: path)).split(separator: UInt8(ascii: "\n"))
            .map { try JSONDecoder().decode(Input.self, from: $0) }
    }
}

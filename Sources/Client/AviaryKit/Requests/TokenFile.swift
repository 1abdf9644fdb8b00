import Foundation
import Synchronization

/// A token that may be replaced while the program runs. A pipe is read only once.
package final class TokenFile: Sendable {
    /// The file at one moment.
    struct Reading {
        let token: String
        /// False for a pipe.
        let canChange: Bool
        /// Whether a node has accepted a token of this file. A wrong first token must fail at once.
        let hasWorked: Bool
    }

    /// For how long a running subscription or session waits for a new token.
    static let maxWait: Duration = .seconds(30)

    private let wasAccepted: Atomic<Bool> = Atomic(false)
    private let lastRefused: Atomic<Int> = Atomic(0)
    let path: String
    /// Gives the file's token: empty if there is none, and nil for a pipe.
    private let read: @Sendable () -> String?
    private let last: Mutex<String>

    package init(path: String, first: String, read: @escaping @Sendable () -> String?) {
        self.path = path
        self.read = read
        last = Mutex(first)
    }

    /// For a file that the caller has read once, with the result `first`.
    package convenience init(
        _ path: String, first: String, decode: @escaping @Sendable ([UInt8]) throws -> String
    ) {
        let path = URL(fileURLWithPath: path).path
        self.init(path: path, first: first) {
            var status = stat()
            // A missing file may be in the middle of its replacement.
            guard stat(path, &status) != 0 || status.st_mode & S_IFMT == S_IFREG else { return nil }
            // So may a file that cannot be decoded. The last token then stays.
            return FileManager.default.contents(atPath: path).flatMap { try? decode(Array($0)) }
                ?? ""
        }
    }

    convenience init(_ path: String) throws(AviaryError) {
        let content: Data
        do {
            content =
                try FileHandle(forReadingFrom: URL(fileURLWithPath: path)).readToEnd() ?? Data()
        } catch {
            throw AviaryError(
                .usage, "the token file \(path) cannot be read: \(error.localizedDescription)")
        }
        self.init(path, first: try Self.token(in: Array(content), of: path)) {
            try Self.token(in: $0, of: path)
        }
    }

    /// While a file is being replaced, it can be missing or empty. The last token then stays.
    var reading: Reading {
        last.withLock { last in
            let token = read()
            if let token, !token.isEmpty { last = token }
            return Reading(
                token: last, canChange: token != nil,
                hasWorked: wasAccepted.load(ordering: .relaxed))
        }
    }

    /// Nil for a pipe.
    var changingPath: String? { reading.canChange ? path : nil }

    func noteSuccess() { wasAccepted.store(true, ordering: .relaxed) }

    func isNewRefusal(of token: String) -> Bool {
        lastRefused.exchange(token.hashValue, ordering: .relaxed) != token.hashValue
    }

    private static func token(in bytes: [UInt8], of path: String) throws(AviaryError) -> String {
        let isUTF16 = bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF])
        guard let text = String(bytes: bytes, encoding: isUTF16 ? .utf16 : .utf8),
            !text.utf8.contains(0)
        else { throw AviaryError(.usage, "the token file \(path) is not UTF-8; save it as UTF-8") }
        return withoutBlanks(text)
    }
}

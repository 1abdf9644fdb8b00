import Glibc
import Text

private let maxTextFileBytes: Int = 16 << 20

/// The lines of a file that an operator has written. It may be a pipe.
package func textLines(of path: String) throws(ConfigurationError) -> [[UInt8]] {
    func failure() -> ConfigurationError {
        let reason = errno == ENOENT ? "no such file" : String(cString: strerror(errno))
        return ConfigurationError(origin: path, problem: "cannot be read: \(reason.lowercased())")
    }
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw failure() }
    defer { close(descriptor) }
    var (content, piece) = ([UInt8](), [UInt8](repeating: 0, count: 64 << 10))
    while case let count = read(descriptor, &piece, piece.count), count != 0 {
        guard count > 0 else { throw failure() }
        content += piece[..<count]
        if content.count > maxTextFileBytes {
            throw ConfigurationError(origin: path, problem: "is larger than 16 MiB")
        }
    }
    let lines = TextDecoder.lines(of: content)
    if let index = lines.firstIndex(where: { $0.contains(0) }) {
        throw ConfigurationError(
            origin: "\(path):\(index + 1)", problem: EncodingError.zeroBytes.description)
    }
    return lines
}

extension PropertiesFile {
    init(reading path: String) throws(ConfigurationError) {
        self.init(lines: try textLines(of: path))
    }
}

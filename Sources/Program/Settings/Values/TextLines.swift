import Glibc
import Text

private let maxTextFileBytes: Int = 16 << 20

/// The lines of a file that an operator has written. It may be a pipe.
package func textLines(of path: String) throws(ConfigurationError) -> [[UInt8]] {
    let content: [UInt8]
    do { content = try SavedFile.content(of: path, maxBytes: maxTextFileBytes, waits: true) } catch
    {
        guard case .system(let code) = error else {
            throw ConfigurationError(origin: path, problem: "is larger than 16 MiB")
        }
        let reason = code == ENOENT ? "no such file" : String(cString: strerror(code))
        throw ConfigurationError(origin: path, problem: "cannot be read: \(reason.lowercased())")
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

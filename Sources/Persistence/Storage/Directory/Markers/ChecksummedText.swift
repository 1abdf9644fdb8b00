import Jute

/// The format of Aviary's own small files: lines with a key and a value, and a checksum at the end.
/// It is readable for people, and the checksum detects damage.
struct ChecksummedText {
    private var lines: [(key: String, value: String)] = []

    init(_ lines: KeyValuePairs<String, String>) {
        self.lines = Array(lines)
    }

    /// - Returns: Nil if the bytes are damaged.
    init?(_ bytes: [UInt8]) {
        let text = String(decoding: bytes, as: UTF8.self)
        for line in text.split(separator: "\n") {
            guard let space = line.firstIndex(of: " ") else { return nil }
            lines.append((String(line[..<space]), String(line[line.index(after: space)...])))
        }
        // Makes the text from the lines again, and compares it with `bytes`. This detects damage,
        // and also a different format.
        guard lines.popLast()?.key == "crc32c", self.bytes == bytes else { return nil }
    }

    subscript(key: String) -> String? { lines.first { $0.key == key }?.value }

    var bytes: [UInt8] {
        let text = lines.map { "\($0.key) \($0.value)\n" }.joined()
        let checksum = CRC32C.checksum(of: Array(text.utf8))
        return Array("\(text)crc32c \(String(checksum, radix: 16))\n".utf8)
    }
}

extension Disk {
    /// A value in a `ChecksummedText` file; nil if the file is missing or damaged.
    func value(_ key: String, in path: String) throws(StorageError) -> String? {
        try content(of: path).flatMap { ChecksummedText($0)?[key] }
    }

    /// Replaces the content of a file with a `ChecksummedText`. Durable on return.
    package func write(
        values: KeyValuePairs<String, String>, as name: String, in directory: String
    ) throws(StorageError) {
        try write(ChecksummedText(values).bytes, as: name, in: directory)
    }
}

import AviaryKit
import Foundation
import JSON
import Jute
import Text

private let isTerminal: Bool = isatty(STDOUT_FILENO) == 1

/// Writes to standard output. If that fails, the program ends, so that no script continues with
/// incomplete output. A terminal gets only printable text.
func output(_ bytes: [UInt8]) {
    let bytes = isTerminal ? Array(String(decoding: bytes, as: UTF8.self).printable.utf8) : bytes
    if writeAll(bytes, to: STDOUT_FILENO) { return }
    // The reader has all that it wants, as in `aviary ls / | head`.
    if errno == EPIPE { exit(128 + SIGPIPE) }
    printNotice("standard output: \(systemError)")
    exit(AviaryError.Kind.other.exitStatus)
}

package func output(line: String) { output(Array((line + "\n").utf8)) }

func output(json: JSONValue) { output(json.encoded + [0x0A]) }

/// Prints a value and a newline. A terminal gets no control characters, which could change its
/// settings.
func output(value: [UInt8]) {
    guard isTerminal else { return output(value + [0x0A]) }
    let lines = value.split(separator: 0x0A, omittingEmptySubsequences: false)
    output(line: lines.map { oneLine(Array($0), keeping: "\t\\") }.joined(separator: "\n"))
}

/// Prints a message to standard error.
package func printNotice(_ text: String) {
    _ = writeAll(Array("aviary: \(text.printable)\n".utf8), to: STDERR_FILENO)
}

/// - Returns: False after an error, which is in `errno`.
func writeAll(_ bytes: [UInt8], to descriptor: Int32) -> Bool {
    var rest = bytes[...]
    while !rest.isEmpty {
        let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
        guard count >= 0 || errno == EINTR else { return false }
        rest = rest.dropFirst(max(0, count))
    }
    return true
}

/// A value as one line of text, with escapes as in C for backslashes and control characters. If the
/// value is not UTF-8, all its bytes outside ASCII are escaped too.
func oneLine(_ value: [UInt8], keeping kept: String = "") -> String {
    if value.allSatisfy({ 0x20...0x7E ~= $0 && $0 != UInt8(ascii: "\\") }) {
        return String(decoding: value, as: UTF8.self)
    }
    let text = String(validating: value, as: UTF8.self)
    var line: [UInt8] = []
    for scalar in text.map({ Array($0.unicodeScalars) }) ?? value.map(Unicode.Scalar.init) {
        let isControl = scalar.value < 0x20 || 0x7F...0x9F ~= scalar.value
        guard isControl || scalar == "\\" || text == nil && !scalar.isASCII,
            !kept.unicodeScalars.contains(scalar)
        else {
            line.append(contentsOf: scalar.utf8)
            continue
        }
        let escape =
            switch scalar {
            case "\\": "\\\\"
            case "\n": "\\n"
            case "\t": "\\t"
            default: "\\x" + hexadecimal(UInt64(scalar.value), digits: 2)
            }
        line.append(contentsOf: escape.utf8)
    }
    return String(decoding: line, as: UTF8.self)
}

/// Prints rows in columns.
func output(table rows: [[String]]) {
    func width(_ cell: String) -> Int {
        cell.utf8.allSatisfy { $0 < 0x80 } ? cell.utf8.count : cell.count
    }
    var widths = (rows.first ?? []).map { _ in 0 }
    for row in rows {
        for column in widths.indices { widths[column] = max(widths[column], width(row[column])) }
    }
    var lines = Lines()
    var line: [UInt8] = []
    for row in rows {
        line.removeAll(keepingCapacity: true)
        for (cell, wanted) in zip(row, widths) {
            line.append(contentsOf: cell.utf8)
            line.append(
                contentsOf: repeatElement(UInt8(ascii: " "), count: wanted - width(cell) + 2))
        }
        while line.last == UInt8(ascii: " ") { line.removeLast() }
        lines.add(line)
    }
    lines.flush()
}

/// Collects lines of standard output, so that many take one write. Flush it before each wait.
struct Lines {
    private var bytes: [UInt8] = []

    mutating func add(_ line: some Sequence<UInt8>) {
        bytes.append(contentsOf: line)
        bytes.append(0x0A)
        if bytes.count >= 64 << 10 { flush() }
    }

    mutating func flush() {
        if !bytes.isEmpty { output(bytes) }
        bytes.removeAll(keepingCapacity: true)
    }
}

/// `1.5 MiB`.
func sizeText(_ bytes: Int64) -> String {
    if bytes < 1_024 { return "\(bytes) B" }
    var (size, units) = (Double(bytes), ["B", "KiB", "MiB", "GiB", "TiB"][...])
    while size >= 1_024, units.count > 1 { (size, units) = (size / 1_024, units.dropFirst()) }
    return String(format: "%.1f ", size) + (units.first ?? "")
}

/// Asks the user, and throws unless the answer is yes.
func confirm(_ what: String, in client: EnsembleClient, question: String, mayAsk: Bool)
    async throws(AviaryError)
{
    guard isatty(STDIN_FILENO) == 1, mayAsk else {
        throw AviaryError(.usage, "nothing was changed; add --yes to apply \(what)")
    }
    let ensemble = await client.ensembleText()
    _ = writeAll(Array("Ensemble: \(ensemble)\n\(question) [y/N] ".utf8), to: STDERR_FILENO)
    guard ["y", "yes"].contains(readLine()?.lowercased()) else {
        throw AviaryError(.other, "nothing was changed")
    }
}

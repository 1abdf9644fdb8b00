import Foundation
import Testing

/// Waits until a condition holds, and fails the test when it does not within half a minute.
func eventually(
    _ what: Comment, isolation: isolated (any Actor)? = #isolation,
    sourceLocation: SourceLocation = #_sourceLocation,
    _ condition: () async -> Bool
) async throws {
    let deadline = ContinuousClock.now + .seconds(30)
    while await !condition() {
        if ContinuousClock.now > deadline {
            Issue.record(what, sourceLocation: sourceLocation)
            throw NeverHappened()
        }
        try await Task.sleep(for: .milliseconds(1))
    }
}

struct NeverHappened: Error {}

func hex(_ text: String) -> [UInt8] {
    let digits = text.filter(\.isHexDigit)
    return stride(from: 0, to: digits.count, by: 2).compactMap { offset in
        let start = digits.index(digits.startIndex, offsetBy: offset)
        return UInt8(digits[start..<digits.index(start, offsetBy: 2)], radix: 16)
    }
}

/// The same numbers for the same seed.
struct SplitMix64: RandomNumberGenerator {
    var state: UInt64

    init(seed: UInt64) {
        state = seed
    }

    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var mixed = (state ^ (state >> 30)) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
        return mixed ^ (mixed >> 31)
    }
}

/// How many connections are open that were accepted on a port of 127.0.0.1, by the kernel's
/// own table: fields are local address, remote address and state, 01 being "established".
func establishedConnections(acceptedOn port: Int) -> Int {
    // The file says that it is empty, so it has to be read until it ends.
    guard let file = FileHandle(forReadingAtPath: "/proc/self/net/tcp") else { return -1 }
    let table = String(decoding: file.readDataToEndOfFile(), as: UTF8.self)
    let suffix = "0100007F:" + String(format: "%04X", port)
    return table.split(separator: "\n").count { line in
        let fields = line.split(separator: " ")
        return fields.count > 3 && fields[1].hasSuffix(suffix) && fields[3] == "01"
    }
}

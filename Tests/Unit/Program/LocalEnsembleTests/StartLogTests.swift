import Testing

@testable import aviary

@Suite struct StartLogTests {
    private static let lines = [
        "06:30:00.001 info     cannot connect to server 2: connection refused",
        "06:30:00.002 warning  the disk is nearly full",
        "Fatal error: not a line of the log",
    ]

    private func started() -> StartLog {
        var log = StartLog()
        for line in Self.lines { #expect(log.add(line, of: 1) == []) }
        return log
    }

    @Test func `the greeting comes first, without the routine of the start`() {
        var log = started()
        #expect(log.greet("up") == ["up"] + Self.lines.dropFirst().map { "[1] " + $0 })
        #expect(log.add(Self.lines[0], of: 2) == ["[2] " + Self.lines[0]])
        #expect(log.release() == [])
    }

    @Test func `a start that fails or hangs shows every line once`() {
        var log = started()
        #expect(log.release() == Self.lines.map { "[1] " + $0 })
        #expect(log.greet("up") == ["up"])
    }
}

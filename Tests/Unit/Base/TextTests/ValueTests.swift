import Jute
import Testing
import Text

@Suite struct `Values as people type them` {
    @Test(arguments: [
        ("30", 30_000), ("0.5", 500), ("500ms", 500), ("1h30m", 5_400_000), ("1h 30m", 5_400_000),
        ("1.5h", 5_400_000), ("30S", 30_000), ("2 days", 172_800_000), ("1w", 604_800_000),
        ("0.0001s", 1),
    ])
    func durations(text: String, milliseconds: Int) {
        #expect(Duration(parsing: text) == .milliseconds(milliseconds))
    }

    @Test(arguments: ["", "s", "-1s", "1h30", "1M", "1s1h", "1 1s", "1,5s", "1e3", "100000000001d"])
    func `unclear durations are refused`(text: String) { #expect(Duration(parsing: text) == nil) }

    @Test(
        arguments: [
            ("512", 512), ("50MiB", 52_428_800), ("50m", 52_428_800), ("50Mi", 52_428_800),
            ("50 MB", 50_000_000), ("1.5 KiB", 1_536), ("7 B", 7), ("9223372036854775807", .max),
            ("", nil), ("1.000", nil), ("-1", nil), ("5 parsecs", nil), ("99999999TiB", nil),
        ] as [(String, Int?)])
    func sizes(text: String, bytes: Int?) { #expect(Int(size: text) == bytes) }

    @Test(arguments: [
        "2026-01-31T12:00:00Z", "2026-01-31t12:00:00.000000z", "2026-01-31 12:00 UTC",
        "2026-01-31T13:00:00+01:00", "2026-01-31T13:00:00 01:00", "2026-01-31 13:00:00.000+0100",
        "2026-01-31 06:30:00 -0530", "1769860800", "1769860800.0", "1769860800000", "1m",
    ])
    func `one moment in many forms`(text: String) throws {
        #expect(
            try HistoryPoint(parsing: text, now: 1_769_860_860_000)
                == .milliseconds(1_769_860_800_000))
    }

    @Test(arguments: ["000000010000002d", "0x10000002d"])
    func `a zxid is no age`(text: String) throws {
        #expect(try HistoryPoint(parsing: text, now: 0) == .zxid(Zxid(epoch: 1, counter: 0x2d)))
    }

    @Test(arguments: [
        "", "10", "4294967333", "20260131", "1769860800000000000", "2026-02-30T12:00:00Z",
        "01/02/2026", "2026-01-31T12:00:00 CET", "2026-01-31T25:00:00Z", "-5",
    ])
    func `unclear moments are refused`(text: String) {
        #expect(throws: MomentError.self) { try HistoryPoint(parsing: text, now: 0) }
    }
}

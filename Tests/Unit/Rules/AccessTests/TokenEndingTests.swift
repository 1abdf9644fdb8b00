import Testing

@testable import Access

@Suite struct TokenEndingTests {
    private let day: Int64 = 86_400_000
    private var registry = ClientRegistry()

    private mutating func add(
        _ name: String, days: Int64, on date: Int64 = 0, overlap: Int64? = nil,
        isClockTrusted: Bool = true
    ) throws {
        _ = try registry.add(
            .init(name: name, rights: ["read"], lifetime: days * day, overlap: overlap),
            hash: storedHash(of: newSecret()),
            beside: TokensFileEntries(), now: date * day, isClockTrusted: isClockTrusted)
    }

    @Test(
        arguments: [
            (90, 80, 80, nil), (90, 81, 81, 9), (90, 89, 60, 1), (90, 89, 3, nil),
            (90, 89, nil, nil),
            (90, 95, 95, 0), (90, 95, 92, nil), (90, 90, 89, nil), (1, 1, 1, nil),
        ] as [(Int64, Int64, Int64?, Int64?)])
    mutating func `only a token in use is announced`(
        life: Int64, today: Int64, lastUse: Int64?, daysLeft: Int64?
    ) throws {
        try add("web", days: life)
        let ending = registry.expiringTokens(at: today * day).first {
            $0.isInUse(lastUse: lastUse.map { $0 * day }, now: today * day)
        }
        #expect(ending?.daysLeft(at: today * day) == daysLeft)
    }

    @Test mutating func `a replacement ends the notice`() throws {
        try add("web", days: 90)
        try add("web", days: 90, on: 85, overlap: day)
        #expect(registry.expiringTokens(at: 85 * day).isEmpty)
    }

    @Test(arguments: [false, true])
    mutating func `only a trusted clock drops old tokens`(isTrusted: Bool) throws {
        try add("web", days: 90)
        try add("new", days: 90, on: 730, isClockTrusted: isTrusted)
        #expect(registry.names(at: 0).contains("web") == !isTrusted)
    }
}

import Testing

@testable import Access

@Suite struct SharedSettingsTests {
    @Test(
        arguments: [
            ("http.anonymous", "write", "read", "read"), ("http.anonymous", "read", nil, nil),
            ("http.anonymous", "none", "write", "none"), ("http.anonymous", nil, "read", nil),
            ("http.hosts", "a, b", "b,c", "b"), ("http.hosts", "a", nil, nil),
            ("http.cors.origins", "*", "https://a", "https://a"),
            ("http.cors.origins", "https://a", "*", "https://a"),
            ("backup.interval", "1h", "10m", "1h"),
        ] as [(String, String?, String?, String?)])
    func `the narrower access counts`(key: String, own: String?, other: String?, result: String?) {
        let (own, other) = (own.map { [key: $0] } ?? [:], other.map { [key: $0] } ?? [:])
        #expect(SharedSettings.narrowed(own, by: [other])[key] == result)
    }
}

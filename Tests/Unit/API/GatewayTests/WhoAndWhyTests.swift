import Jute
import Testing

@testable import Pipeline

@Suite struct WhoAndWhyTests {
    @Test(
        arguments: [
            ("a+b", "a+b"), ("50% off", "50% off"), ("caf%C3%A9", "café"), ("café", "café"),
            ("100%ab", "100%ab"),
            ("one%0D%0Atwo", "one"), ("", nil), ("a%00b", "a\0b"),
            (String(repeating: "é", count: 200), String(repeating: "é", count: 126) + "…"),
        ] as [(String, String?)])
    func `a message is one short line, and cannot name an author`(header: String, stored: String?) {
        let text = WriteMessage.text(of: Array(header.utf8)[...])
        let identities = [Identity(scheme: "ip", id: "::1"), Identity(message: text ?? "")]
        let attribution = Attribution(stored: identities.attribution)
        #expect(attribution.author == nil && attribution.message == stored)
    }

    @Test func `counts are bounded, and a rate fades`() {
        let counts = ClientCounts(maxNames: 1)
        for (name, status) in [("a", 200), ("a", 403), ("b", 404), ("c", 200)] {
            counts.count(counts.slot(of: name), status: status)
        }
        counts.sample(now: 1)
        #expect(
            counts.usage(now: 2) == [
                "a": ClientUsage(requests: 2, perMinute: 12, refusals: 1, lastUse: 1),
                "(others)": ClientUsage(requests: 2, perMinute: 12, lastUse: 1),
            ])
        for now: Int64 in 2...11 { counts.sample(now: now) }
        #expect(counts.usage(now: 12)["a"] == ClientUsage(requests: 2, refusals: 1, lastUse: 1))
    }
}

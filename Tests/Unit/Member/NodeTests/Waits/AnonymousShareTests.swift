import Node
import Testing

@Suite struct AnonymousShareTests {
    @Test func `anonymous clients leave a fifth of an address's waits`() {
        let waits = WaitService(limit: 1_000, perAddress: 10)
        func fill(asAnonymous: Bool) -> [WaitService.ID] {
            var wait = WaitService.Description(
                kind: "znode", interests: [], address: "proxy", session: nil)
            wait.isAnonymous = asAnonymous
            return (0..<20).compactMap { _ in waits.begin(wait) { _ in } }
        }
        let visitors = fill(asAnonymous: true)
        #expect(visitors.count == 8)
        #expect(fill(asAnonymous: false).count == 2)
        visitors.forEach(waits.end)
        #expect(fill(asAnonymous: true).count == 8)
    }
}

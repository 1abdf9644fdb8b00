import Node
import Testing

@Suite struct AwaitingTests {
    /// As when a job reaches a node that has ended.
    @Test func `a completion that is dropped still gives an answer`() async {
        #expect(await awaitCompletion(orIfDropped: 1) { _ in } == 1)
        #expect(await awaitCompletion(orIfDropped: 1) { $0(2) } == 2)
    }
}

import APITypes
import Testing

@testable import DataResources

@Suite struct TreeBudgetTests {
    private let budget = TreeBudget(maxBytes: 130)

    private func share(isAdministrator: Bool) -> TreeBudget.Share {
        budget.share(isAdministrator: isAdministrator, servedBytes: 30)
    }

    @Test(arguments: [(true, 100), (false, 50)])
    func `a request that cannot fit alone is too large`(isAdministrator: Bool, limit: Int) {
        let alone = share(isAdministrator: isAdministrator)
        #expect(alone.grow(to: limit))
        #expect(!alone.grow(to: limit + 1))
        #expect(alone.refusal?.code == .tooLarge)
    }

    @Test func `a request is busy until another one has ended`() {
        var first: TreeBudget.Share? = share(isAdministrator: true)
        let second = share(isAdministrator: true)
        #expect(first?.grow(to: 60) == true)
        #expect(!second.grow(to: 41))
        #expect(second.refusal?.code == .busy)
        first = nil
        #expect(second.grow(to: 100))
    }

    @Test func `other clients leave half to the administrators`() {
        let shares = [false, false, true].map(share)
        #expect(zip(shares, [50, 1, 50]).map { $0.grow(to: $1) } == [true, false, true])
    }

    @Test func `an import of any size may run beside small requests`() throws {
        let shares = [true, true, false].map(share)
        #expect(shares[2].grow(to: 5))
        try shares[0].reserveImport(treeBytes: 1_000)
        #expect(throws: Problem.self) { try shares[1].reserveImport(treeBytes: 4) }
        #expect(shares[1].grow(to: 5))
    }

    @Test func `a tree that fills the memory leaves room for a small rollback`() {
        #expect(budget.share(isAdministrator: true, servedBytes: 200).grow(to: 4))
    }
}

import TLS
import Testing

@testable import Access
@testable import SetUp

/// `family` has one letter for each name. The original ensemble is `o`.
private func member(
    _ state: BootstrapStatus.State, _ generation: Int, _ family: String, of count: Int
) -> BootstrapStatus {
    var bootstrapStatus = BootstrapStatus(state, declaration: "")
    bootstrapStatus.ensemble = .init(
        generation: generation, family: Set(family.map(String.init)), voterCount: count)
    return bootstrapStatus
}

private func losers(_ bootstrapStatuses: BootstrapStatus..., declared: Int = 3) -> Set<Int> {
    let ensembleConflict = EnsembleConflict(
        bootstrapStatuses: bootstrapStatuses, declaredCount: declared)
    return Set(
        bootstrapStatuses.compactMap(\.ensemble).filter(ensembleConflict.mustYield).map(
            \.generation))
}

@Suite struct EnsembleConflictTests {
    @Test(arguments: [10, 30])
    func `a lone node gives way to a serving majority, whatever the clocks said`(lone: Int) {
        let majority = member(.serving, 20, "ob", of: 2)
        #expect(losers(member(.serving, lone, "oa", of: 1), majority, majority) == [lone])
        #expect(losers(member(.leaderless, lone, "oa", of: 2), majority, majority) == [lone])
    }

    @Test func `a lone node gains nothing by starting first`() {
        #expect(
            losers(member(.serving, 30, "oa", of: 1), member(.leaderless, 20, "ob", of: 2)) == [])
    }

    @Test func `an ensemble gives way to its own restore`() {
        let old = member(.serving, 1, "o", of: 3)
        #expect(losers(old, old, member(.leaderless, 20, "oa", of: 1)) == [1])
    }

    @Test func `of two serving ensembles exactly one gives way`() {
        for family in ["o", "ob", "oab", "x", ""] {
            for count in 1...5 {
                for otherCount in 1...5 {
                    let one = member(.serving, 20, "oa", of: count)
                    let other = member(.serving, 30, family, of: otherCount)
                    #expect(losers(one, other, declared: 5).count == 1)
                    #expect(losers(one, one, one, other, declared: 5).count == 1)
                }
            }
        }
    }

    @Test func `a bootstrap status keeps its ensemble on the way`() {
        let bootstrapStatus = member(.serving, 20, "oa", of: 2)
        #expect(BootstrapStatus(parsing: bootstrapStatus.body) == bootstrapStatus)
    }

    @Test func `only the same key is the same CA`() throws {
        let own = try CertificateAuthority.create(days: 1)
        #expect(AuthorityComparison(own, own: own) == .same)
        #expect(try AuthorityComparison(CertificateAuthority.create(days: 1), own: own) == .other)
    }
}

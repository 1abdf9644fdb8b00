import Testing

@testable import AviaryKit

@Suite struct RenewalPlanTests {
    private let nodes = ["http://a", "http://b", "http://c"].compactMap { Endpoint($0) }
    private var fresh: RenewalPlan { RenewalPlan(nodes, openedAt: nodes[0], timeout: .seconds(20)) }

    @Test(arguments: [(-1, [1, 0, 1, 0, 1]), (0, [1, 0, 1, 2, 1]), (1, [1, 0, 2, 0, 2])])
    func `two nodes take turns, and the open one follows a failure`(dead: Int, expected: [Int]) {
        var plan = fresh
        for index in expected {
            #expect(plan.next(age: .seconds(4)).node == nodes[index])
            if index != dead { plan.confirmed(by: nodes[index]) }
        }
    }

    @Test func `attempts get hasty only while the lease is in danger`() {
        var plan = fresh
        let attempts = [4, 6, 9, 11, 21].map { plan.next(age: .seconds($0)) }
        #expect(
            attempts.map { $0.headStart / .milliseconds(1) } == [2_500, 2_500, 2_500, 250, 2_500])
        #expect(attempts.map { $0.attemptTimeout / .seconds(1) } == [10, 10, 10, 2.5, 2.5])
    }

    @Test(arguments: [
        (0, 4, false, true), (1, 4, false, false), (1, 21, false, true), (0, 30, true, false),
        (0, 34, true, true),
    ])
    func `a refused token`(node: Int, age: Int, hasFile: Bool, isFinal: Bool) {
        let error = AviaryError(.denied, code: "unauthenticated", "")
        #expect(
            fresh.isFinal(error, from: nodes[node], age: .seconds(age), hasTokenFile: hasFile)
                == isFinal)
    }

    @Test func `a configuration's confirmation expires`() {
        let state = AviaryConfig<Int>.State(value: 1, isCurrent: true)
        #expect(state.isCurrent(at: state.confirmedAt + .seconds(29)))
        #expect(!state.isCurrent(at: state.confirmedAt + .seconds(30)))
    }
}

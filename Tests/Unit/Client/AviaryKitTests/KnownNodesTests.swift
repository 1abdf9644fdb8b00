import Foundation
import Testing

@testable import AviaryKit

@Suite struct KnownNodesTests {
    struct Case: Decodable, CustomTestStringConvertible {
        struct Step: Decodable {
            let from: String?
            let status: Int?
            let members: String?
            let ensemble: String?
            let hasMetMember: Bool?
        }

        let name: String
        let configured: [String]
        let isVerified: Bool?
        let steps: [Step]
        let nodes: [String]
        let sends: [String: String]
        let warnings: Int

        var testDescription: String { name }
    }

    static func cases() throws -> [Case] {
        let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
            .appending(path: "../../../Integration/client_contract/known_nodes.json")
        return try JSONDecoder().decode([Case].self, from: Data(contentsOf: file))
    }

    private func endpoints(_ urls: [String]) -> [Endpoint] { urls.compactMap { Endpoint($0) } }

    @Test(arguments: try cases()) func `the cases of all clients`(_ each: Case) throws {
        var known = KnownNodes(endpoints(each.configured), isVerified: each.isVerified ?? true)
        var warnings: [String] = []
        for step in each.steps {
            guard let from = step.from else {
                known.noteFailedRound(hasMetMember: step.hasMetMember ?? false)
                continue
            }
            let headers = [("Aviary-Members", step.members), ("Aviary-Ensemble", step.ensemble)]
                .compactMap { name, value in value.map { (name, $0) } }
            let answer = Answer(status: step.status ?? 200, headers: headers)
            warnings += known.note(answer, from: try #require(Endpoint(from)))
        }
        var sent: [String: String] = [:]
        known.addHeaders(for: known.configured[0], to: &sent)
        #expect(known.all == endpoints(each.nodes))
        #expect(sent == each.sends && warnings.count == each.warnings)
    }

    @Test func `a learned node renews a session only if the configured one fails`() {
        let (a, b, c) = (Endpoint("a")!, Endpoint("b")!, Endpoint("c")!)
        var plan = RenewalPlan([a], openedAt: a, timeout: .seconds(20))
        let known = KnownNodes([a], isVerified: true, list: "t1 \(a) \(b) \(c)")
        plan.follow(known)
        let asked = [true, true, false, true, true, true].map { isConfirmed in
            let node = plan.next(age: .seconds(4)).node
            if isConfirmed { plan.confirmed(by: node) }
            return node
        }
        #expect(asked == [a, a, a, b, c, b])
        #expect(known.mayAsk(b, for: "/v1/znodes/a") && !known.mayAsk(b, for: "/v1/recovery"))
    }
}

import APITypes
import Foundation
import HTTPServer
import Routes
import Testing

@testable import AviaryKit

/// The clients have no table of routes. What they know of routes and problems must agree with a node.
@Suite struct ClientListsTests {
    @Test func `a learned node is asked for everything but the routes of one node`() throws {
        let (named, learned) = (try #require(Endpoint("a")), try #require(Endpoint("b")))
        let known = KnownNodes([named], isVerified: true, list: "t1 \(named) \(learned)")
        for resource in Resource.all {
            let isOfOneNode = resource.traits.contains(.ofOneNode)
            #expect(known.mayAsk(learned, for: resource.address) != isOfOneNode)
        }
    }

    @Test func `the other clients are tested with the same routes of one node`() throws {
        let file = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../../../Integration/client_contract/routes_of_one_node.json")
        let listed = try JSONDecoder().decode([String].self, from: Data(contentsOf: file))
        #expect(listed == Resource.all.filter { $0.traits.contains(.ofOneNode) }.map(\.address))
    }

    @Test func `the codes that the client acts on are a node's, or its own`() {
        let unknown = KnownCode.allCases.filter { ProblemCode.named($0.rawValue) == nil }
        #expect(unknown == [.cannotRun, .certificate, .inexactDocument, .lockLost])
    }

    @Test func `the client gives each planned write its time`() throws {
        for resource in Resource.all {
            for operation in resource.operations {
                let method = try #require(Request.Method(rawValue: operation.method.rawValue))
                // Forgetting plans no transaction, but it searches the history of a subtree.
                let mayTakeLong = operation.traits.contains(.planned) || operation.name == .forget
                #expect(Request(method, resource.address).isPlanned == mayTakeLong)
            }
        }
    }
}

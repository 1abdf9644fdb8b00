import Gateway
import GatewayTesting
import HTTPServer
import JSON
import Jute
import Logging
import Node
import NodeCore
import Pipeline
import Replica
import Storage
import Synchronization
import Testing
import ZnodeTree

/// Changes that are planned from the history, while the present state moves on.
@Suite struct LaggingNodeTests {
    @Test(
        arguments: [(path: "/other", status: 200), (path: "/app/pw", status: 410)], [true, false])
    func `a rollback knows each forget that was acknowledged before it`(
        forget: (path: String, status: Int), isDryRun: Bool
    ) async throws {
        try await LoneGateway.run { lone in
            let stored = await lone.patch(#"{"pw":"old"}"#).zxid
            await lone.patch(#"{"pw":"new"}"#)
            let members = #""path":"/app","to":"\#(stored)""#
            let dry = await lone.send(.post, "/v1/rollbacks", #"{\#(members),"dryRun":true}"#)
            let gateway = laggingGateway(beside: lone)
            #expect(await lone.confirm("forget", #""path":"\#(forget.path)""#).done.status == 200)
            let answer = await gateway.send(
                .post, "/v1/rollbacks", Array(#"{\#(members),"dryRun":\#(isDryRun)}"#.utf8),
                isDryRun ? [] : [dry.approval])
            #expect(answer.status == forget.status, "\(answer.text)")
        }
    }

    @Test(
        arguments: [
            (HTTPMethod.put, "/v1/documents/app?dryRun=true", #"{"pw":"other"}"#),
            (.patch, "/v1/documents/app?dryRun=true", #"{"pw":"other"}"#),
            (.patch, "/v1/documents/app?dryRun=true", "{}"),
            (.post, "/v1/undo", #"{"zxid":"ZXID","dryRun":true}"#),
            (.patch, "/v1/documents/app", "{}"),
            (.post, "/v1/transactions", #"{"operations":[{"op":"check","path":"/app"}]}"#),
        ], [true, false])
    func `a request that changes nothing knows that its fence is lost`(
        request: (method: HTTPMethod, target: String, body: String), isLost: Bool
    ) async throws {
        try await LoneGateway.run { lone in
            await lone.patch(#"{"pw":"old"}"#)
            let zxid = await lone.patch(#"{"pw":"new"}"#).zxid
            let session = try await lone.session()
            let held = await lone.send(.post, "/v1/locks/lock", "", [session])
            let token = try #require(held.json["token"]?.text)
            let gateway = laggingGateway(beside: lone)
            if isLost { await lone.send(.delete, "/v1/locks/lock/\(token)", "", [session]) }
            let answer = await gateway.send(
                request.method, request.target,
                Array(request.body.replacing("ZXID", with: "\(zxid)").utf8),
                [("Aviary-Fence", "/lock;\(token)")])
            #expect(answer.status == (isLost ? 412 : 200), "\(answer.text)")
            if isLost { #expect(answer.code == "fence-lost") }
        }
    }

    @Test(arguments: [HTTPMethod.put, .delete])
    func `an undo restores a type that a rival has just dropped`(method: HTTPMethod) async throws {
        try await LoneGateway.run { lone in
            let exact = "/v1/documents/app?values=exact"
            await lone.send(.patch, exact, #"{"a":1,"pin":"1"}"#)
            let zxid = await lone.send(method, "/v1/znodes/app/pin", method == .put ? "x" : "").zxid
            let gateway = lone.cutOff(
                after: 0, confirmations: [], rival: .put("/app", data: [], .none, nil))
            let answer = await gateway.send(.post, "/v1/undo", Array(#"{"zxid":"\#(zxid)"}"#.utf8))
            #expect(answer.status == 200, "\(answer.text)")
            #expect(await lone.get(exact).text == #"{"a":1,"pin":"1"}\#n"#)
        }
    }
}

private func laggingGateway(beside lone: LoneGateway) -> Gateway {
    Gateway(
        node: LaggingNode(lone.node), options: GatewayOptions(),
        snapshots: SnapshotCatalog(in: lone.folder + "/version-2", on: PosixDisk()),
        members: ClusterMonitor(lone.node, .init()), disk: PosixDisk(),
        logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
}

/// A real node that keeps its present tree until it is asked to catch up.
private final class LaggingNode: WrappedNode {
    let node: Node
    private let earlier: ServedTree
    private let isCurrent = Atomic(false)

    init(_ node: Node) {
        self.node = node
        earlier = ServedTree(node.served.view())
    }

    var served: ServedTree { isCurrent.load(ordering: .acquiring) ? node.served : earlier }

    func linearize(timeout: Duration, complete: @escaping SendableReadCompletion) {
        isCurrent.store(true, ordering: .releasing)
        node.linearize(timeout: timeout, complete: complete)
    }
}

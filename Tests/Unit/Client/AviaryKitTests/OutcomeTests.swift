import AviaryKit
import Synchronization
import Testing

@Suite struct OutcomeTests {
    typealias Row = (
        a: Script.Reply, b: Script.Reply, cancel: Script.Reply?, told: AviaryError.Outcome
    )

    static let committed = Script.Reply.problem(409, "already-committed")
    static let rows: [Row] = [
        (.down, .down, nil, .notApplied),
        (.electing, .stranger, nil, .notApplied),
        (.stranger, .stranger, nil, .notApplied),
        (.problem(412, "precondition-failed"), .node(), nil, .notApplied),
        (.lost, .electing, .node(), .notApplied),
        (.page(404), .down, .node(), .notApplied),
        (.lost, .problem(409, "node-exists"), .node(), .notApplied),
        (.lost, .electing, committed, .applied),
        (.page(502), .down, committed, .applied),
        (.problem(503, "node-behind", outcome: "applied"), .down, committed, .applied),
        (.lost, .electing, .electing, .unknown),
        (.lost, .down, .lost, .unknown),
        (.lost, .down, .page(200), .unknown),
        (.lost, .down, .problem(401, "unauthenticated"), .unknown),
        (.problem(504, "timeout", outcome: "unknown"), .down, .down, .unknown),
    ]
    let write = AviaryRequest(.POST, "/v1/znodes/q").once()

    @Test(arguments: rows.indices) func `a failed write tells its outcome`(index: Int) async throws
    {
        let row = Self.rows[index]
        let script = Script { request, host in
            switch request.method {
            case .POST: host == "a" ? row.a : row.b
            case .DELETE: row.cancel ?? .down
            default: .node()
            }
        }
        let error = try await #require(throws: AviaryError.self) {
            try await script.client().send(write)
        }
        #expect(error.outcome == row.told)
        #expect(script.sent.contains { $0.hasPrefix("DELETE") } == (row.cancel != nil))
        #expect(row.told == .notApplied || !"\(error)".contains("nothing was changed"))
    }

    @Test func `the answer of an applied write is fetched again`() async throws {
        let isJudged = Mutex(false)
        let script = Script { request, _ in
            if request.method == .DELETE {
                isJudged.withLock { $0 = true }
                return Self.committed
            }
            return request.method == .GET || isJudged.withLock { $0 } ? .node() : .lost
        }
        #expect(try await script.client().send(write).status == 200)
    }

    @Test(arguments: [
        (AviaryRequest.Method.GET, AviaryError.Outcome.notApplied), (.POST, .unknown),
    ])
    func `a cancelled write is unknown once it is sent`(
        during: AviaryRequest.Method, told: AviaryError.Outcome
    ) async {
        let client = Script { request, _ in
            guard request.method == during else { return .node() }
            withUnsafeCurrentTask { $0?.cancel() }
            return .lost
        }.client()
        let error = await #expect(throws: AviaryError.self) {
            try await Task { try await client.send(write) }.value
        }
        #expect(error?.outcome == told)
    }
}

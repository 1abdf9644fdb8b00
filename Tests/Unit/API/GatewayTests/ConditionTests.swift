import GatewayTesting
import HTTPServer
import JSON
import Jute
import Replica
import TestSupport
import Testing

@testable import APITypes
@testable import Pipeline

@Suite struct WriteConditionTests {
    private func condition(
        ifMatch: String? = nil, ifNoneMatch: String? = nil, query text: String = ""
    ) throws -> Condition {
        var pairs: [(name: String, value: String)] = []
        if let ifMatch { pairs.append(("If-Match", ifMatch)) }
        if let ifNoneMatch { pairs.append(("If-None-Match", ifNoneMatch)) }
        return try Condition(headers: .init(pairs), query: query(text))
    }

    @Test func `headers and parameters say what must hold`() throws {
        #expect(try condition(query: "version=-1") == .none)
        #expect(try condition(ifNoneMatch: "*") == .isMissing)
        #expect(try condition(ifMatch: "*") == .exists)
        #expect(try condition(query: "version=3") == .version(3))
    }

    @Test(
        arguments: [
            (#""0000000100000007""#, [7]), (#""0000000100000007.0000000100000001.5""#, [7]),
            (#""0000000100000006", "0000000100000007""#, [6, 7]), (#"W/"0000000100000007""#, [7]),
            (#""abc""#, []), (#""a0000000100000007.0""#, []),
        ] as [(String, [UInt32])])
    func `only a strong tag of a znode can match`(tags: String, counters: [UInt32]) throws {
        let zxids = counters.map { Zxid(epoch: 1, counter: $0) }
        #expect(try condition(ifMatch: tags) == .mzxid(zxids))
    }

    @Test func `all stated conditions must hold`() throws {
        let condition = try condition(ifMatch: #""0000000100000007""#, query: "version=3")
        #expect(condition.version == 3 && condition.mzxids?.count == 1)
        #expect(
            problem { try self.condition(ifMatch: "*", ifNoneMatch: "*") } == .badRequest)
        #expect(
            problem { try self.condition(ifNoneMatch: "*", query: "version=0") } == .badRequest)
        #expect(problem { try self.condition(ifNoneMatch: #""a""#) } == .badRequest)
    }
}

@Suite struct ReadConditionTests {
    private let tag = EntityTag.znode(
        mzxid: Zxid(epoch: 1, counter: 7), pzxid: Zxid(epoch: 1, counter: 9), aversion: 2)

    private func verdict(_ pairs: (name: String, value: String)...) throws
        -> ReadCondition.Verdict
    {
        try ReadCondition(headers: .init(pairs)).verdict(current: tag)
    }

    @Test func `what the client has is not sent again`() throws {
        #expect(try verdict() == .serve)
        #expect(try verdict(("If-None-Match", "*")) == .notModified)
        #expect(
            try verdict(("If-None-Match", #""x", "0000000100000007.0000000100000009.2""#))
                == .notModified)
        #expect(
            try verdict(("If-None-Match", #"W/"0000000100000007.0000000100000009.2""#))
                == .notModified)
        #expect(try verdict(("If-None-Match", #""0000000100000006""#)) == .serve)
    }

    @Test func `the short form stands for the value, the long form for all of it`() throws {
        #expect(try verdict(("If-None-Match", #""0000000100000007""#)) == .notModified)
        #expect(
            try verdict(("If-None-Match", #""0000000100000007.0000000100000008.2""#)) == .serve)
    }

    @Test func `If-Match comes first`() throws {
        #expect(
            try verdict(("If-Match", #""0000000100000006""#), ("If-None-Match", "*")) == .failed)
        #expect(try verdict(("If-Match", #""0000000100000007""#)) == .serve)
        #expect(try verdict(("If-Match", #"W/"0000000100000007""#)) == .serve)
        #expect(try verdict(("If-Match", "*")) == .serve)
    }
}

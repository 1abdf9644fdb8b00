import Basics
import GatewayTesting
import JSON
import Jute
import Testing
import Zab

@testable import APITypes
@testable import AdminResources
@testable import DataResources
@testable import Gateway
@testable import Monitoring
@testable import Node
@testable import Pipeline

@Suite struct ClusterWatchTests {
    @Test func `clients that are woken together get the same state`() async throws {
        try await LoneGateway.run { lone in
            let gateway = lone.gateway
            let first = gateway.handlers.admin.cluster.watch.recentClusterState(
                within: .seconds(3_600))
            #expect(
                gateway.handlers.admin.cluster.watch.recentClusterState(within: .seconds(3_600))
                    .time
                    == first.time)
            let newer = gateway.handlers.admin.cluster.watch.clusterState()
            #expect(newer.time > first.time)
            #expect(
                gateway.handlers.admin.cluster.watch.recentClusterState(within: .seconds(3_600))
                    .time
                    == newer.time)
            #expect(
                gateway.handlers.admin.cluster.watch.recentClusterState(within: .zero).time
                    > newer.time)
        }
    }

    @Test func `a cursor is the state and the name`() throws {
        for name in ["a", "ä", "z+/=?", "n0000000001"] {
            let cursor = ChildrenCursor(
                zxid: Zxid(epoch: 1, counter: 2), name: Array(name.utf8))
            let text = String(decoding: cursor.text, as: UTF8.self)
            #expect(text.hasPrefix("0000000100000002."))
            #expect(try ChildrenCursor(parsing: text) == cursor)
        }
        for text in ["!", "0000000100000002", "0000000100000002.", "0000000100000002.a+b="] {
            #expect(throws: Problem.self) { try ChildrenCursor(parsing: text) }
        }
    }

    /// With 10,000 requests in progress, their durations add up to 292 years in ten days.
    @Test func `a histogram takes centuries of durations`() {
        var histogram = Histogram()
        for _ in 0..<3 { histogram.add(.seconds(9_000_000_000)) }
        #expect(histogram.seconds == 27_000_000_000)
    }

    @Test func `buckets of a histogram are cumulative`() {
        var histogram = Histogram()
        for milliseconds in [1, 1, 30, 60_000] { histogram.add(.milliseconds(milliseconds)) }
        var text = PrometheusText()
        text.beginFamily("x_seconds", "A test.", isHistogram: true)
        text.histogram(labels: [("a", #"q"\"#)], histogram)
        #expect(text.text.contains(#"x_seconds_bucket{a="q\"\\",le="0.001"} 2"#))
        #expect(text.text.contains(#"le="0.05"} 3"#))
        #expect(text.text.contains(#"le="+Inf"} 4"#))
        #expect(text.text.contains(#"x_seconds_sum{a="q\"\\"} 60.032"#))
    }
}

package import JSON

/// What the clients of one node have asked for in the last second. Only requests for znodes, locks
/// and elections count.
package struct RequestRates: Equatable, Sendable, JSONWritable {
    package var readsPerSecond: Int64 = 0
    package var writesPerSecond: Int64 = 0
    /// The part of these requests that got 429, or 500 or more.
    package var failedReadsPerSecond: Int64 = 0
    package var failedWritesPerSecond: Int64 = 0
    /// The median time of a request, in microseconds. Nil if there was no request. Requests that
    /// wait for a change are left out.
    package var p50Us: Int64?
    /// 99 of 100 requests took at most this time.
    package var p99Us: Int64?
    /// How many requests and streams wait for a change now.
    package var waiting: Int64 = 0
    /// Whether the node has closed new connections in the last minute, because it was behind.
    package var isShedding: Bool = false

    package init() {}

    /// Whether a request with this status has failed because of the node, and not because of what it
    /// has asked for.
    package static func isFailure(status: Int) -> Bool { status == 429 || status >= 500 }

    /// Reads what `write` has written.
    init?(_ json: JSONValue?) {
        guard let reads = json?["readsPerSecond"]?.figure,
            let writes = json?["writesPerSecond"]?.figure, let waiting = json?["waiting"]?.figure
        else { return nil }
        readsPerSecond = reads
        writesPerSecond = writes
        failedReadsPerSecond = json?["failedReadsPerSecond"]?.figure ?? 0
        failedWritesPerSecond = json?["failedWritesPerSecond"]?.figure ?? 0
        self.waiting = waiting
        p50Us = json?["p50Us"]?.figure
        p99Us = json?["p99Us"]?.figure
        isShedding = json?["shedding"] == .bool(true)
    }

    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("readsPerSecond", readsPerSecond)
            json.member("writesPerSecond", writesPerSecond)
            json.member("failedReadsPerSecond", failedReadsPerSecond)
            json.member("failedWritesPerSecond", failedWritesPerSecond)
            json.member("p50Us", p50Us)
            json.member("p99Us", p99Us)
            json.member("waiting", waiting)
            if isShedding { json.member("shedding", true) }
        }
    }
}

import JSON

/// The ensemble's load in each five seconds of the last hour.
struct LoadSamples: Sendable {
    /// The views of one interval. Rates are summed, and the rest is the highest value.
    private struct Sample {
        let time: Int64
        var views: Int64 = 0
        var reads: Int64 = 0
        var writes: Int64 = 0
        var failedReads: Int64 = 0
        var failedWrites: Int64 = 0
        var waiting: Int64 = 0
        var sessions: Int64 = 0
        var p50Us: Int64?
        var p99Us: Int64?
        var diskPercent: Int64?

        init(time: Int64) { self.time = time }

        /// Reads what `write` has written.
        init(_ json: JSONValue, time: Int64) {
            self.time = time
            views = 1
            reads = bounded(json["readsPerSecond"]?.integer)
            writes = bounded(json["writesPerSecond"]?.integer)
            failedReads = bounded(json["failedReadsPerSecond"]?.integer)
            failedWrites = bounded(json["failedWritesPerSecond"]?.integer)
            waiting = bounded(json["waiting"]?.integer)
            sessions = bounded(json["sessions"]?.integer)
            p50Us = json["p50Us"]?.integer
            p99Us = json["p99Us"]?.integer
            diskPercent = json["diskPercent"]?.integer
        }

        mutating func add(_ view: ClusterView) {
            let traffic = view.members.compactMap(\.traffic)
            func sum(_ figure: (RequestRates) -> Int64?) -> Int64 {
                traffic.reduce(0) { $0 + bounded(figure($1)) }
            }
            views += 1
            reads += sum(\.readsPerSecond)
            writes += sum(\.writesPerSecond)
            failedReads += sum(\.failedReadsPerSecond)
            failedWrites += sum(\.failedWritesPerSecond)
            waiting = max(waiting, sum(\.waiting))
            sessions = max(sessions, Int64(view.sessions))
            p50Us = (traffic.map(\.p50Us) + [p50Us]).compactMap(\.self).max()
            p99Us = (traffic.map(\.p99Us) + [p99Us]).compactMap(\.self).max()
            for disk in view.members.compactMap(\.disk)
            where disk.freeBytes >= 0 && disk.totalBytes >= 100 {
                diskPercent = max(diskPercent ?? 0, 100 - disk.freeBytes / (disk.totalBytes / 100))
            }
        }

        func write(to json: inout JSONWriter) {
            func mean(_ sum: Int64) -> Int64 { (sum + views - 1) / views }
            json.member("time", time)
            json.member("readsPerSecond", mean(reads))
            json.member("writesPerSecond", mean(writes))
            json.member("failedReadsPerSecond", mean(failedReads))
            json.member("failedWritesPerSecond", mean(failedWrites))
            json.member("p50Us", p50Us)
            json.member("p99Us", p99Us)
            json.member("waiting", waiting)
            json.member("sessions", sessions)
            json.member("diskPercent", diskPercent)
        }
    }

    private static let intervalMs: Int64 = 5_000
    /// Sorted by time, which is a multiple of the interval.
    private var samples: [Sample] = []

    mutating func record(_ view: ClusterView, at time: Int64) {
        let start = time - time % Self.intervalMs
        if samples.last?.time != start {
            // The clock may have been set back.
            samples.removeAll { $0.time >= start || $0.time <= start - Timeline.lengthMs }
            samples.append(Sample(time: start))
        }
        samples[samples.count - 1].add(view)
    }

    /// Takes another member's samples of some periods, in place of its own.
    mutating func take(from account: TimelineAccount, during periods: [Period]) {
        var byTime = Dictionary(samples.map { ($0.time, $0) }) { $1 }
        for json in account.samples {
            guard let time = account.time(json["time"]), periods.contains(where: { $0 ~= time })
            else { continue }
            let start = time - time % Self.intervalMs
            byTime[start] = Sample(json, time: start)
        }
        samples = byTime.values.sorted { $0.time < $1.time }
    }

    func write(to json: inout JSONWriter) {
        json.objects("samples", elements: samples) { $1.write(to: &$0) }
    }
}

/// Other members have sent these numbers, so their sums must not be able to overflow.
private func bounded(_ figure: Int64?) -> Int64 { Int64(UInt32(clamping: figure ?? 0)) }

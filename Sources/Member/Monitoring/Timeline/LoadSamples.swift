import JSON

/// The ensemble's load. Older samples cover longer intervals.
struct LoadSamples: Sendable {
    /// The views of one interval. Rates are summed, and the rest is the highest value.
    private struct Sample {
        var time: Int64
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

        /// Reads what `write` has written for an interval.
        init(_ json: JSONValue, time: Int64, intervalMs: Int64) {
            self.time = time
            views = intervalMs / 250
            reads = views * bounded(json["readsPerSecond"]?.figure)
            writes = views * bounded(json["writesPerSecond"]?.figure)
            failedReads = views * bounded(json["failedReadsPerSecond"]?.figure)
            failedWrites = views * bounded(json["failedWritesPerSecond"]?.figure)
            waiting = bounded(json["waiting"]?.figure)
            sessions = bounded(json["sessions"]?.figure)
            p50Us = json["p50Us"]?.figure
            p99Us = json["p99Us"]?.figure
            diskPercent = json["diskPercent"]?.figure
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
            where disk.totalBytes >= 100 {
                diskPercent = max(diskPercent ?? 0, 100 - disk.freeBytes / (disk.totalBytes / 100))
            }
        }

        mutating func add(_ other: Sample) {
            views += other.views
            reads += other.reads
            writes += other.writes
            failedReads += other.failedReads
            failedWrites += other.failedWrites
            waiting = max(waiting, other.waiting)
            sessions = max(sessions, other.sessions)
            p50Us = [p50Us, other.p50Us].compactMap(\.self).max()
            p99Us = [p99Us, other.p99Us].compactMap(\.self).max()
            diskPercent = [diskPercent, other.diskPercent].compactMap(\.self).max()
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

    /// The length of a sample of this age. Each length is a multiple of the shorter ones.
    static func intervalMs(atAge age: Int64) -> Int64 {
        // A request for the last hour or day begins a moment before it arrives.
        let age = age - 60_000
        return age <= Timeline.hourMs ? 5_000 : age <= 24 * Timeline.hourMs ? 150_000 : 900_000
    }

    /// Sorted by time, which is a multiple of the sample's interval.
    private var samples: [Sample] = []

    mutating func record(_ view: ClusterView, at time: Int64) {
        let start = time - time % Self.intervalMs(atAge: 0)
        if let last = samples.last?.time, last != start {
            // The clock may have been set back.
            samples.removeLast(samples.reversed().prefix { $0.time >= start }.count)
            if last / 60_000 != start / 60_000 { coarsen(now: time) }
        }
        if samples.last?.time != start { samples.append(Sample(time: start)) }
        samples[samples.count - 1].add(view)
    }

    private mutating func coarsen(now: Int64) {
        samples = Self.merged(samples.drop { $0.time < now - Timeline.lengthMs }) {
            Self.intervalMs(atAge: now - $0)
        }
    }

    private static func merged(_ samples: ArraySlice<Sample>, intervalMs: (_ time: Int64) -> Int64)
        -> [Sample]
    {
        samples.reduce(into: []) { merged, sample in
            var sample = sample
            sample.time -= sample.time % intervalMs(sample.time)
            if let last = merged.last, last.time >= sample.time {
                merged[merged.count - 1].add(sample)
            } else {
                merged.append(sample)
            }
        }
    }

    /// Takes another member's samples of some periods, in place of its own.
    mutating func take(from account: TimelineAccount, during periods: [Period]) {
        var byTime = Dictionary(samples.map { ($0.time, $0) }) { $1 }
        for json in account.samples {
            guard let time = account.time(json["time"]), periods.contains(where: { $0 ~= time })
            else { continue }
            let intervalMs = Self.intervalMs(atAge: account.now - time)
            let start = time - time % intervalMs
            byTime[start] = Sample(json, time: start, intervalMs: intervalMs)
        }
        samples = byTime.values.sorted { $0.time < $1.time }
    }

    /// For clients, all samples get the length of the oldest one.
    func write(to json: inout JSONWriter, _ period: Period, now: Int64, detail: Timeline.Detail) {
        // A young ensemble keeps its short samples in any period.
        let start = max(period.lowerBound, samples.first?.time ?? now)
        let intervalMs = Self.intervalMs(atAge: now - start)
        let shown = samples.drop { $0.time < start - start % intervalMs }.prefix {
            $0.time < period.upperBound
        }
        json.member("sampleMs", intervalMs)
        json.objects(
            "samples",
            elements: detail == .whole ? Array(shown) : Self.merged(shown) { _ in intervalMs }
        ) { $1.write(to: &$0) }
    }
}

/// Other members have sent these numbers, so their sums must not be able to overflow.
private func bounded(_ figure: Int64?) -> Int64 { Int64(UInt32(clamping: figure ?? 0)) }

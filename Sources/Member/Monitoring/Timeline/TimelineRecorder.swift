import Basics
package import JSON
package import Jute

/// Keeps a timeline safe from a clock that is wrong for a while.
///
/// A timeline drops what is older than a week, or lies in the future. So when the clock does not fit the
/// record, the recorder keeps the record as it was, and returns to it if the clock is set right.
///
/// - Source: docs/internals/failure-detection.md, "The timeline".
package struct TimelineRecorder: Sendable {
    private enum Record {
        case saved(JSONValue, lastWrite: Int64?)
        case live(Timeline)

        var end: Int64? {
            switch self {
            case .saved(let json, _): json["now"]?.figure
            case .live(let timeline): timeline.lastRecord
            }
        }

        func fits(_ time: Int64) -> Bool {
            end.map { -maxStepMs...24 * Timeline.hourMs ~= time - $0 } ?? true
        }

        func timeline(of node: PeerID, startedAt: Int64) -> Timeline? {
            switch self {
            case .saved(let json, let lastWrite):
                Timeline(saved: json, of: node, lastWrite: lastWrite, startedAt: startedAt)
            case .live(let timeline): timeline
            }
        }
    }

    /// A larger step of the clock is a jump.
    private static let maxStepMs: Int64 = 10_000
    /// After this time, the clock counts as right. NTP needs less after a start.
    private static let timeForClock: Duration = .seconds(600)

    package var timeline: Timeline
    private let node: PeerID
    /// The record from before the clock's first jump, and the uptime at that jump.
    private var earlier: (record: Record, since: Duration)?

    /// - Parameters:
    ///   - node: This node.
    ///   - file: What `file` has returned in an earlier process; nil if there is none.
    ///   - lastWrite: The time of the last transaction that this process has applied.
    ///   - startedAt: When the present process began.
    package init(of node: PeerID, file: JSONValue?, lastWrite: Int64?, startedAt: Int64) {
        self.node = node
        // The data of another member may have been copied.
        let own = file?["member"]?.integer == node ? file : nil
        let records = [own, own?["earlier"]].compactMap(\.self).map {
            Record.saved($0, lastWrite: lastWrite)
        }
        let chosen = records.first { $0.fits(startedAt) } ?? records.first
        timeline = chosen?.timeline(of: node, startedAt: startedAt) ?? Timeline(of: node)
        if let oldest = records.last, !oldest.fits(startedAt) { earlier = (oldest, .zero) }
    }

    /// `uptime` is the time since this process began, by a clock that never jumps.
    package mutating func record(_ view: ClusterView, at time: Int64, uptime: Duration) {
        if let (record, since) = earlier, record.fits(time) || uptime - since > Self.timeForClock {
            earlier = nil
            // A clock that has only run on to the end of the record was not set.
            if record.fits(time), abs(time - (timeline.lastRecord ?? time)) > Self.maxStepMs {
                let startedAt = (time - uptime.milliseconds).madePlausible
                timeline = record.timeline(of: node, startedAt: startedAt) ?? timeline
            }
        }
        if earlier == nil, case let present = Record.live(timeline), !present.fits(time) {
            earlier = (present, uptime)
        }
        timeline.record(view, at: time)
    }

    /// All that the next process needs.
    package func file(now: Int64) -> [UInt8] {
        JSONWriter.line { json in
            json.member("member", node)
            timeline.write(to: &json, now: now, since: 0, detail: .whole)
            switch earlier?.record {
            case nil: break
            case .saved(let saved, _): json.member("earlier", saved)
            case .live(let live):
                json.object("earlier") {
                    live.write(to: &$0, now: live.lastRecord ?? now, since: 0, detail: .whole)
                }
            }
        }
    }
}

import Basics

/// Milliseconds since 1970, from one moment up to another.
package typealias Period = Range<Int64>

protocol TrackValue: Equatable, Sendable {
    /// A full track keeps failures longest, and never makes one longer than it was.
    var isFailure: Bool { get }
}

/// A value over time. Nothing is known of the time between two spans.
struct Track<Value: TrackValue>: Sendable {
    struct Span: Equatable, Sendable {
        var period: Period
        let value: Value
    }

    /// Sorted, not empty, and without overlaps. Two spans that touch have different values.
    private(set) var spans: [Span] = []

    /// A member that keeps changing its role must not fill the memory.
    static var maxSpans: Int { 2_000 }

    /// Replaces what is known of a period. Nil makes it unknown.
    mutating func set(_ value: Value?, during period: Period) {
        if period.isEmpty { return }
        // Four times a second, the present goes on as it was.
        if let last = spans.last, last.value == value, last.period.upperBound == period.lowerBound {
            spans[spans.count - 1].period = last.period.lowerBound..<period.upperBound
            return
        }
        // The spans that overlap or touch the period.
        let first = spans.partitionIndex { $0.period.upperBound >= period.lowerBound }
        let end = spans.partitionIndex { $0.period.lowerBound > period.upperBound }
        let pieces =
            Self.parts(of: spans[first..<end], in: .min..<period.lowerBound)
            + (value.map { [Span(period: period, value: $0)] } ?? [])
            + Self.parts(of: spans[first..<end], in: period.upperBound..<Int64.max)
        spans.replaceSubrange(first..<end, with: Self.joined(pieces))
        if spans.count > Self.maxSpans { coarsen(to: Self.maxSpans * 3 / 4) }
    }

    private static func joined(_ pieces: [Span]) -> [Span] {
        pieces.reduce(into: []) { spans, piece in
            guard let last = spans.last, last.value == piece.value,
                last.period.upperBound == piece.period.lowerBound
            else { return spans.append(piece) }
            spans[spans.count - 1].period = last.period.lowerBound..<piece.period.upperBound
        }
    }

    private static func parts(of spans: ArraySlice<Span>, in period: Period) -> [Span] {
        spans.filter { $0.period.overlaps(period) }.map {
            Span(period: $0.period.clamped(to: period), value: $0.value)
        }
    }

    /// Gives the time of the spans that are shortest for their age to the spans before them.
    mutating func coarsen(to count: Int) {
        guard spans.count > count, let present = spans.last else { return }
        var weights = spans.dropLast().map { span in
            let age = Double(present.period.upperBound - span.period.upperBound)
            return Double(span.period.count) * (span.value.isFailure ? 1_000 : 1) / age.squareRoot()
        }
        // The span after a failure stays as long as the failure does, or its time would be unknown.
        for index in weights.indices.dropFirst() where spans[index - 1].value.isFailure {
            weights[index] = max(weights[index], weights[index - 1])
        }
        let dropped = Set(
            weights.indices.sorted { (weights[$0], $0) < (weights[$1], $1) }
                .prefix(spans.count - count))
        var kept: [Span] = []
        for (index, span) in spans.enumerated() {
            // The first span has none before it.
            if !dropped.contains(index) || index == 0 {
                kept.append(span)
            } else if let last = kept.last, !last.value.isFailure,
                last.period.upperBound == span.period.lowerBound
            {
                kept[kept.count - 1].period = last.period.lowerBound..<span.period.upperBound
            }
        }
        spans = Self.joined(kept)
    }

    private func overlapping(_ period: Period) -> ArraySlice<Span> {
        let first = spans.partitionIndex { $0.period.upperBound > period.lowerBound }
        return spans[first...].prefix { $0.period.lowerBound < period.upperBound }
    }

    /// The parts of the spans that are inside a period.
    func spans(in period: Period) -> [Span] { Self.parts(of: overlapping(period), in: period) }

    /// The spans that reach into a period, each with its whole length.
    func excerpt(_ period: Period) -> Track { Track(spans: Array(overlapping(period))) }

    /// The parts of a period that no span covers.
    func gaps(in period: Period) -> [Period] {
        var found: [Period] = []
        var start = period.lowerBound
        for span in spans(in: period) {
            found.append(start..<span.period.lowerBound)
            start = span.period.upperBound
        }
        return (found + [start..<period.upperBound]).filter { !$0.isEmpty }
    }

    /// A span that reaches beyond `time` keeps its whole length.
    mutating func dropSpans(endingBefore time: Int64) {
        spans.removeFirst(spans.prefix { $0.period.upperBound < time }.count)
    }
}

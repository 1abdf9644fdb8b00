/// Milliseconds since 1970, from one moment up to another.
typealias Period = Range<Int64>

/// A value over time. Nothing is known of the time between two spans.
struct Track<Value: Equatable & Sendable>: Sendable {
    struct Span: Equatable, Sendable {
        var period: Period
        let value: Value
    }

    /// Sorted, not empty, and without overlaps. Two spans that touch have different values.
    private(set) var spans: [Span] = []

    /// A member that keeps changing its role must not fill the memory.
    static var maxSpans: Int { 600 }

    /// Replaces what is known of a period. Nil makes it unknown.
    mutating func set(_ value: Value?, during period: Period) {
        if period.isEmpty { return }
        // Four times a second, the present goes on as it was.
        if let last = spans.last, last.value == value, last.period.upperBound == period.lowerBound {
            spans[spans.count - 1].period = last.period.lowerBound..<period.upperBound
            return
        }
        let pieces =
            spans(in: .min..<period.lowerBound)
            + (value.map { [Span(period: period, value: $0)] } ?? [])
            + spans(in: period.upperBound..<Int64.max)
        spans = []
        for piece in pieces.suffix(Self.maxSpans) {
            if let last = spans.last, last.value == piece.value,
                last.period.upperBound == piece.period.lowerBound
            {
                spans[spans.count - 1].period = last.period.lowerBound..<piece.period.upperBound
            } else {
                spans.append(piece)
            }
        }
    }

    /// The parts of the spans that are inside a period.
    func spans(in period: Period) -> [Span] {
        spans.filter { $0.period.overlaps(period) }.map {
            Span(period: $0.period.clamped(to: period), value: $0.value)
        }
    }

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

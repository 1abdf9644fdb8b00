package import Basics

/// Writes Prometheus' text exposition format, version 0.0.4.
package struct PrometheusText: Sendable {
    package private(set) var text = ""
    private var name = ""

    package init() {}

    /// Begins a metric. The samples that are written next belong to it. A metric whose name ends
    /// with `_total` is a counter.
    package mutating func beginFamily(_ name: String, _ help: String, isHistogram: Bool = false) {
        self.name = name
        let kind = name.hasSuffix("_total") ? "counter" : isHistogram ? "histogram" : "gauge"
        text += "# HELP \(name) \(help)\n# TYPE \(name) \(kind)\n"
    }

    /// A metric with one sample.
    package mutating func singleSampleMetric(_ name: String, _ help: String, _ value: some Numeric)
    {
        beginFamily(name, help)
        sample(value)
    }

    package mutating func histogram(labels: [(String, String)], _ histogram: Histogram) {
        var cumulative = 0
        for (index, bound) in Histogram.bounds.enumerated() {
            cumulative += histogram.counts[index]
            sample(suffix: "_bucket", labels: labels + [("le", bound.label)], cumulative)
        }
        sample(suffix: "_bucket", labels: labels + [("le", "+Inf")], histogram.count)
        sample(suffix: "_sum", labels: labels, histogram.seconds)
        sample(suffix: "_count", labels: labels, histogram.count)
    }

    package mutating func sample(
        suffix: String = "", labels: [(String, String)] = [], _ value: some Numeric
    ) {
        text += name + suffix
        if !labels.isEmpty {
            let list = labels.map { "\($0.0)=\"\(PrometheusText.escaped($0.1))\"" }
            text += "{" + list.joined(separator: ",") + "}"
        }
        text += " \(value)\n"
    }

    private static func escaped(_ value: String) -> String {
        guard value.utf8.contains(where: "\\\"\n".utf8.contains) else { return value }
        // By scalars, because a quote and a combining accent after it are one character.
        return value.unicodeScalars.map {
            $0 == "\n" ? #"\n"# : $0 == "\\" || $0 == "\"" ? "\\\($0)" : String($0)
        }.joined()
    }
}

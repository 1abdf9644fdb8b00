/// Decides from probes when the requests that wait at a node leave it.
struct NodeVerdict {
    enum Probe { case ready, unready, silent }

    /// One bad probe is no reason to break off an import, or to make a write's outcome unknown.
    private static let maxBadProbes: Int = 2

    private var badProbes: Int = 0

    /// Returns whether the requests leave. Without another node that is ready, they stay at one that
    /// answers.
    mutating func note(_ probe: Probe, isAnotherReady: Bool) -> Bool {
        let isBad = probe == .silent || probe == .unready && isAnotherReady
        badProbes = isBad ? badProbes + 1 : 0
        return badProbes >= Self.maxBadProbes
    }
}

internal import Synchronization

// A full server closes idle connections to admit new ones, but not those of renewals and of members.
extension Connection {
    /// Applies `HTTPResponse.sparedSeconds`. Clients get a quarter of the connections in this way.
    @inline(never) func extendIdleTimeout(after response: inout HTTPResponse) {
        // Without this field, Node closes an idle connection after 4 s.
        let idleSeconds = loop.configuration.idleTimeout.components.seconds
        response.headers.add("Keep-Alive", "timeout=\(min(idleSeconds, 50))")
        if sparedUntil == 0 {
            let count = loop.counters.spared.load(ordering: .relaxed)
            guard response.isEssential || count < loop.counters.connectionLimit / 4 else { return }
            loop.counters.spared.add(1, ordering: .relaxed)
        }
        sparedUntil = max(sparedUntil, loop.now + UInt64(response.sparedSeconds) * 1_000_000_000)
    }

    func endIdleExtension() {
        guard sparedUntil > 0 else { return }
        sparedUntil = 0
        loop.counters.spared.subtract(1, ordering: .relaxed)
    }
}

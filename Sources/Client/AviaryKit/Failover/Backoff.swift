/// Exponential backoff with jitter: the pauses between the rounds through the addresses.
struct Backoff: Sendable {
    var maxPause: Duration = .seconds(2)
    var step: Duration = .milliseconds(100)

    /// For an outage that has already outlasted a call.
    static let slowest: Backoff = Backoff(step: .seconds(2))

    /// Doubles with each call. `chance`, from 0 to 1, takes off up to half.
    mutating func next(chance: Double = .random(in: 0...1)) -> Duration {
        let full = min(step, maxPause)
        step = full * 2
        return full * (1 - chance / 2)
    }
}

/// Sleeps. Returns false if the task is cancelled first.
package func pause(_ duration: Duration) async -> Bool {
    do { try await Task.sleep(for: duration) } catch { return false }
    return true
}

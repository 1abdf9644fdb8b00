import AviaryKit
import Basics
import JSON
import Jute
import Text

/// The period in which `lock --once-per` runs its command at most once.
///
/// Periods are fixed, as the hours of UTC are, and each machine finds its period by its own clock. cron
/// uses the same clock, so machines agree even if their clocks differ.
struct JobPeriod: Sendable {
    /// The znode with the time of the last start, in milliseconds since 1970.
    let mark: ZnodePath
    private let now: Int64
    private let length: Int64

    init(of lock: ZnodePath, length: Duration, now: Int64) {
        precondition(length >= .seconds(1))
        mark = lock.appending("last-run".utf8)
        self.length = length.milliseconds
        self.now = now
    }

    /// A start far in the future comes from a wrong clock, and must not stop the job for good.
    func isUsed(byStartAt time: Int64) -> Bool {
        time >= now - now % length && time < now + length + 86_400_000
    }

    /// Whether a start lies beyond the next period, which no ordinary difference of clocks explains.
    func isAhead(startAt time: Int64) -> Bool {
        time >= now - now % length + max(2 * length, 60_000)
    }

    /// Fails if only a wrong clock has used the period.
    func isUsed(_ client: EnsembleClient) async throws(AviaryError) -> Bool {
        guard let start = try await lastStart(client), isUsed(byStartAt: start) else {
            return false
        }
        if isAhead(startAt: start) {
            throw AviaryError(
                .other,
                "the job is skipped, because its last start is dated \(TimeText.local(start)). Check the machines' clocks, and run `aviary rm \("\(mark)".quotedForShell)`"
            )
        }
        return true
    }

    /// Waits a little, because the holder of the lock may be about to claim the period.
    func isUsedSoon(_ client: EnsembleClient) async throws(AviaryError) -> Bool {
        for _ in 0..<12 {
            if try await isUsed(client) { return true }
            guard await pause(.milliseconds(250)) else { break }
        }
        return false
    }

    private func lastStart(_ client: EnsembleClient) async throws(AviaryError) -> Int64? {
        do {
            let request = Request(.GET, "/v1/znodes", mark, ["consistency": "linearizable"])
            return Int64(try await client.send(request).json()[cell: "text"])
        } catch  where error.kind == .notFound {
            return nil
        }
    }

    /// Returns false if another holder of the lock was first.
    func claim(_ client: EnsembleClient, fence: String) async throws(AviaryError) -> Bool {
        if try await isUsed(client) { return false }
        let write = Request(.PUT, "/v1/znodes", mark).with(body: Array("\(now)".utf8))
        _ = try await client.send(write.with(header: "Aviary-Fence", fence).once())
        return true
    }
}

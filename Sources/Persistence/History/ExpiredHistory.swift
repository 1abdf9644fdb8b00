import Basics
import Jute
import Storage
import Synchronization

/// The part of the history that is older than a stated `history.retention.time`.
struct ExpiredHistory: Sendable {
    var through: Zxid
    /// The time of its last change, in milliseconds since 1970.
    let time: Int64

    var bytes: [UInt8] { Array("\(through) \(time)".utf8) }
}

extension ExpiredHistory {
    init?(_ bytes: [UInt8]) {
        let words = String(decoding: bytes, as: UTF8.self).split(separator: " ")
        guard words.count == 2, let through = Zxid(parsing: words[0]), let time = Int64(words[1])
        else { return nil }
        self.init(through: through, time: time)
    }
}

extension ChangeHistory {
    /// How often `expire` must be called; nil if no retention time is stated.
    package var expiryPeriod: Duration? {
        retention.statedHistoryTime.map { min(max($0 / 100, .seconds(1)), .seconds(60)) }
    }

    /// Ends the history that is older than the stated time, and removes the files that have nothing
    /// else. It goes by the times of the transactions, because a file can be rebuilt or fetched at
    /// any time.
    ///
    /// - Parameters:
    ///   - now: Time since 1970.
    ///   - complete: Called on a background thread.
    package func expire(now: Duration, complete: @escaping @Sendable () -> Void) {
        guard let age = retention.statedHistoryTime else { return complete() }
        let revocations = revocations
        readInBackground { reader throws(HistoryGone) -> (unread: Zxid, last: ExpiredHistory?) in
            let unread = try reader.states(at: (now - age).milliseconds, now: now.milliseconds)
                .lowerBound
            // Only changes expire. So a client that has seen the last one keeps a valid cursor.
            var last: ExpiredHistory?
            try reader.forEachBackward(HistoryFilter(.root, .subtree), after: nil, through: unread)
            {
                last = ExpiredHistory(through: $0.zxid, time: $0.time)
                return false
            }
            return (unread, last)
        } complete: { result in
            // After a failure, even the first transaction is too young.
            guard case .success(let found) = result else { return complete() }
            self.writer.run {
                self.write()
                let expired = self.ledger.withLock {
                    $0.expire(found.last, revocations: revocations)
                }
                if let expired { self.removeFiles(of: expired, unread: found.unread, now: now) }
                complete()
            }
        }
    }

    private func removeFiles(of expired: ExpiredHistory, unread: Zxid, now: Duration) {
        do throws(StorageError) {
            try files.endFile(ifItHas: expired.through)
            publishListing()
            guard removeOld(retention, now: now, unread: unread), let floor = files.floor,
                floor <= unread
            else { return }
            ledger.withLock { $0.extendExpired(through: max(expired.through, floor)) }
            try files.save(ExpiredHistory(through: floor, time: expired.time))
        } catch {
            writingFailed(error)
        }
    }
}

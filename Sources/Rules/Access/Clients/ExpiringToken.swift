/// A token that is in the last tenth of its life, or has expired, and that has no successor. Times are
/// milliseconds since 1970.
package struct ExpiringToken: Equatable, Sendable {
    package let name: String
    package let end: Int64

    fileprivate static let day: Int64 = 86_400_000

    /// Whether somebody depends on the token. A monthly job counts, but after the end only a client that
    /// still tries.
    package func isInUse(lastUse: Int64?, now: Int64) -> Bool {
        guard let lastUse else { return false }
        return lastUse >= (now < end ? now - 32 * Self.day : max(end, now - Self.day))
    }

    /// Rounded up; 0 after the end.
    package func daysLeft(at now: Int64) -> Int64 { now < end ? (end - now - 1) / Self.day + 1 : 0 }
}

extension ClientRegistry {
    /// The earliest end comes first. A token for at most a day is meant to end, so it is left out.
    package func expiringTokens(at now: Int64) -> [ExpiringToken] {
        let newest = Dictionary(credentials.map { ($0.principal.name, $0) }) { $1 }
        let endings = newest.compactMap { name, credential -> ExpiringToken? in
            guard let end = credential.expires, case let life = end &- credential.created,
                life > ExpiringToken.day, now >= end &- life / 10
            else { return nil }
            return ExpiringToken(name: name, end: end)
        }
        return endings.sorted { ($0.end, $0.name) < ($1.end, $1.name) }
    }
}

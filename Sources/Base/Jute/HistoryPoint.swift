/// A point in history: a zxid, or a time.
package enum HistoryPoint: Equatable, Sendable {
    case zxid(Zxid)
    /// Milliseconds since 1970.
    case milliseconds(Int64)
}

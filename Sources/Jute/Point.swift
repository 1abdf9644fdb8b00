/// A point in history: a zxid, or a time.
package enum Point: Equatable, Sendable {
    case zxid(Zxid)
    /// Milliseconds since 1970.
    case milliseconds(Int64)
}

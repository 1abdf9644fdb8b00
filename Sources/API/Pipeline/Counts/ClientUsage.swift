package import JSON

/// What one name has asked of one or several members.
package struct ClientUsage: Equatable {
    package var requests: Int64 = 0
    package var perMinute: Int64 = 0
    package var refusals: Int64 = 0
    package var subscriptions: Int64 = 0
    package var lastUse: Int64 = 0

    package static let zero: ClientUsage = ClientUsage()

    /// Adds a row of another member's answer.
    package mutating func add(_ row: JSONValue) {
        requests &+= row["requests"]?.integer ?? 0
        perMinute &+= row["requestsPerMinute"]?.integer ?? 0
        refusals &+= row["refusals"]?.integer ?? 0
        subscriptions &+= row["subscriptions"]?.integer ?? 0
        lastUse = max(lastUse, row["lastUse"]?.integer ?? 0)
    }
}

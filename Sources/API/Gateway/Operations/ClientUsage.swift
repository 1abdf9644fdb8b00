import Access
import HTTPServer
import JSON
import Jute
import Node

/// What one name has asked of one or several members.
struct ClientUsage: Equatable {
    var requests: Int64 = 0
    var perMinute: Int64 = 0
    var refusals: Int64 = 0
    var subscriptions: Int64 = 0
    var lastUse: Int64 = 0

    static let zero: ClientUsage = ClientUsage()

    /// Adds a row of another member's answer.
    mutating func add(_ row: JSONValue) {
        requests &+= row["requests"]?.integer ?? 0
        perMinute &+= row["requestsPerMinute"]?.integer ?? 0
        refusals &+= row["refusals"]?.integer ?? 0
        subscriptions &+= row["subscriptions"]?.integer ?? 0
        lastUse = max(lastUse, row["lastUse"]?.integer ?? 0)
    }
}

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

    /// Adds a row of another member's answer.
    mutating func add(_ row: JSONValue) {
        requests &+= row["requests"]?.integer ?? 0
        perMinute &+= row["requestsPerMinute"]?.integer ?? 0
        refusals &+= row["refusals"]?.integer ?? 0
        subscriptions &+= row["subscriptions"]?.integer ?? 0
        lastUse = max(lastUse, row["lastUse"]?.integer ?? 0)
    }
}

/// `GET /v1/clients`. Another member gets only this node's part.
struct ClientsResource: Sendable {
    let context: GatewayContext
    let members: ClusterMonitor

    func read(_ call: Call) -> Reply {
        .task {
            var usage = context.clientWatch.usage()
            let answers =
                call.credentials.areOfMember ? [:] : await members.queryOtherMembers("/v1/clients")
            for row in answers.values.flatMap({ $0[all: "clients"] }) {
                usage[row["name"]?.string ?? ClientCounts.others, default: ClientUsage()].add(row)
            }
            let busiestFirst = usage.sorted {
                ($1.value.perMinute, $0.key) < ($0.value.perMinute, $1.key)
            }
            return call.json(zxid: context.node.servedZxid) { json in
                json.objects("clients", elements: busiestFirst) { json, row in
                    json.member("name", row.key)
                    json.member("requests", row.value.requests)
                    json.member("requestsPerMinute", row.value.perMinute)
                    json.member("refusals", row.value.refusals)
                    json.member("subscriptions", row.value.subscriptions)
                    json.member("lastUse", row.value.lastUse)
                }
                json.member("missing", answers.filter { $0.value == .null }.keys.sorted())
            }
        }
    }
}

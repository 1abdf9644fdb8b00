import Access
import JSON
import Node
package import Pipeline

/// `GET /v1/clients`. Another member gets only this node's part.
package struct ClientsResource: Sendable {
    let context: GatewayContext
    let members: ClusterMonitor

    package func read(_ call: Call) -> Reply {
        .task {
            var usage = context.clientWatch.usage()
            let answers =
                call.credentials.areOfMember ? [:] : await members.queryOtherMembers("/v1/clients")
            for row in answers.values.flatMap({ $0[all: "clients"] }) {
                usage[row["name"]?.string ?? ClientCounts.others, default: .zero].add(row)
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

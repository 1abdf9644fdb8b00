import APITypes
import HTTPServer
import JSON
import Jute
import Routes

/// The answer to `GET /v1/cluster` at a node that has no leader, and so cannot check the client's token.
///
/// It says only what the refusal of any other request says. All other fields are empty or zero.
enum UncheckedStatus {
    private static let tag: EntityTag = EntityTag(opaque: Array("unchecked".utf8), isWeak: true)

    /// Nil if the refusal stands. A client that already has this answer gets the refusal too, whose
    /// `Retry-After` tells it to pause.
    static func response(to head: HTTPRequestHead, adding common: HTTPResponseHeaders)
        -> HTTPResponse?
    {
        guard Resource.traits(of: head).contains(.tellsCondition),
            head.headers["If-None-Match"]?.firstRange(of: tag.opaque) == nil
        else { return nil }
        var headers = common
        if AcceptHeader(head.headers).listsExplicitly("text/event-stream") {
            var message: [UInt8] = []
            message.append(event: "cluster", data: json)
            headers.add("Content-Type", "text/event-stream")
            return HTTPResponse(status: 200, headers: headers, body: message)
        }
        headers.add("Content-Type", "application/json")
        headers.add(tag)
        return HTTPResponse(status: 200, headers: headers, body: json + "\n".utf8)
    }

    private static let json: [UInt8] = JSONWriter.object { json in
        json.member("id", String?.none)
        json.member("name", String?.none)
        json.member("epoch", 0)
        json.member("leader", PeerID?.none)
        json.member("zxid", Zxid.zero)
        json.member("condition", "down")
        json.member("healthy", false)
        json.member("unchecked", true)
        json.member("failureTolerance", 0)
        json.member("znodes", 0)
        json.member("sessions", 0)
        json.array("members") { _ in }
        json.object("history") { $0.member("oldest", Zxid.zero) }
        json.array("alarms") { _ in }
        json.array("advice") { json in
            json.object { json in
                json.member("member", PeerID?.none)
                json.member("severity", "critical")
                json.member(
                    "problem",
                    "This node has no leader. It cannot check your credentials, so it shows no details."
                )
                json.member(
                    "action",
                    "Start the other nodes. `sudo aviary status` on this node's machine shows the details, and so does its admin-token."
                )
            }
        }
        json.array("notices") { _ in }
        json.object("recovery") { json in
            json.member("state", "stranded")
            json.member("cause", String?.none)
            json.member("report", String?.none)
        }
    }
}

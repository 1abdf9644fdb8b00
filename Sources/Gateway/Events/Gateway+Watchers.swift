import HTTPServer
package import JSON
import Node

extension Gateway {
    /// `GET /v1/watchers`, for administrators: the requests that wait, and what they wait for.
    func readWatchers(_ call: Call) throws(Problem) -> HTTPResponse? {
        try answer(call, aside: true) { () throws(Problem) in
            let watchers = self.node.waits.descriptions
            let size = 64 + 192 * watchers.count
            return self.json(call, zxid: self.servedZxid, reserving: size) { json in
                json.member("watchers", watchers)
            }
        }
    }
}

extension WaitService.Description: JSONWritable {
    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("kind", kind)
            json.member("paths", interests.map(\.path))
            json.member("scope", interests.first?.scope.rawValue)
            json.member("since", since)
            json.member("address", address)
            json.member("session", session)
        }
    }
}

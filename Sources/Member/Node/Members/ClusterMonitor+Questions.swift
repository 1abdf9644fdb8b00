package import JSON
package import Jute
import NodeCore
import PeerTransport

extension ClusterMonitor {
    /// Sends a GET to all other members at once. A member without a usable answer has `.null`.
    package func queryOtherMembers(_ target: String) async -> [PeerID: JSONValue] {
        await withTaskGroup(of: (PeerID, JSONValue).self) { group in
            for id in node.status.otherMembers {
                group.addTask { (id, await self.queryMember(id, target)) }
            }
            var answers: [PeerID: JSONValue] = [:]
            for await (id, answer) in group { answers[id] = answer }
            return answers
        }
    }

    /// Sends a GET to one member. Without a usable answer, the result is `.null`.
    package func queryMember(_ id: PeerID, _ target: String, maxBytes: Int = 2 << 20) async
        -> JSONValue
    {
        var request = PeerRequest(target)
        request.maxBodyBytes = maxBytes
        guard let url = addresses[id],
            case .body(let body) = await client.ask(request, of: id, at: url)
        else { return .null }
        do { return try JSONParser.parse(body) } catch { return .null }
    }
}

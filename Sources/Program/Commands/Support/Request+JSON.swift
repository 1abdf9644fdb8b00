import AviaryKit
import JSON
import Jute

extension Request {
    init(
        _ method: Method, _ resource: String, _ path: ZnodePath?,
        _ query: KeyValuePairs<String, String?> = [:]
    ) {
        self.init(method, resource + Request.escaped(path?.bytes ?? []), query: query)
    }

    func with(json members: (inout JSONWriter) -> Void) -> Request {
        with(body: JSONWriter.object(members))
    }
}

extension Answer {
    func json() throws(AviaryError) -> JSONValue {
        do {
            return try JSONParser.parse(body)
        } catch {
            throw AviaryError(.other, "the answer is not JSON: \(error)")
        }
    }
}

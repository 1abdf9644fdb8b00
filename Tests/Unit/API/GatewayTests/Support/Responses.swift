import HTTPServer
import JSON

extension HTTPResponse {
    /// The body as an object; without members when it is none.
    var json: JSONObject {
        do {
            guard case .object(let object) = try JSONParser.parse(body) else { return JSONObject() }
            return object
        } catch {
            return JSONObject()
        }
    }

    /// The code of the problem.
    var code: String? { json["code"]?.text }

    /// What a list of children tells of each.
    var children: [JSONObject] {
        guard case .array(let children)? = json["children"] else { return [] }
        return children.compactMap { if case .object(let child) = $0 { child } else { nil } }
    }

    var stat: JSONObject {
        if case .object(let stat)? = json["stat"] { stat } else { JSONObject() }
    }

    var text: String { String(decoding: body, as: UTF8.self) }
}

func basic(_ pair: String) -> (name: String, value: String) {
    ("Authorization", "Basic \(Base64.encode(Array(pair.utf8)))")
}

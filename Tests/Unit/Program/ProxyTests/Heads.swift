import GatewayTesting
import HTTPServer

/// `line` is a method and a target. Each field has the form `Name: value`.
func head(
    _ line: String = "GET /v1/znodes/a", _ fields: [String] = [], user: UInt32? = 1_000,
    isVersion10: Bool = false
) -> HTTPRequestHead {
    let words = line.split(separator: " ")
    let hasHost = fields.contains { $0.hasPrefix("Host:") }
    let pairs = ((hasHost ? [] : ["Host: 127.0.0.1:7180"]) + fields).map { field in
        let parts = field.split(separator: ": ", maxSplits: 1)
        return (name: String(parts[0]), value: String(parts[1]))
    }
    return HTTPRequestHead(
        method: HTTPMethod(rawValue: String(words[0])) ?? .other, target: Array(words[1].utf8),
        context: RequestContext(
            headers: HTTPHeaders(pairs), peerAddress: "127.0.0.1", contentLength: 0,
            isVersion10: isVersion10, peerUser: user))
}

import CDashboard
import HTTPServer
import Jute

extension Gateway {
    /// `GET /` and `GET /dashboard/{name}`. The files need no role, because they contain no data.
    func readDashboard(_ call: Call) throws(Problem) -> HTTPResponse {
        let name = if case .name(let name) = call.match.target { name } else { "index.html" }
        var size = 0
        guard let content = aviary_dashboard_file(name, &size) else { throw Problem(.noRoute) }
        let type: StaticString =
            switch name.split(separator: ".").last {
            case "html": "text/html; charset=utf-8"
            case "css": "text/css; charset=utf-8"
            case "svg": "image/svg+xml"
            default: "text/javascript; charset=utf-8"
            }
        var response = response(
            call, zxid: servedZxid, type: type,
            Array(UnsafeBufferPointer(start: content, count: size)))
        response.headers.add("Content-Security-Policy", contentPolicy)
        response.headers.add("X-Content-Type-Options", "nosniff")
        response.headers.add("Referrer-Policy", "no-referrer")
        return response
    }

    /// The page may load only its own files, and talk only to members. A policy cannot name an IPv6
    /// address, so the page does not continue with a member that has one.
    private var contentPolicy: String {
        let members = gate.members.filter { !$0.contains("[") }.map { " " + $0 }.joined()
        return """
            default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
            connect-src 'self'\(members); base-uri 'none'; form-action 'none'; \
            frame-ancestors 'none'; require-trusted-types-for 'script'
            """
    }
}

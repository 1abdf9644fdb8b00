import APITypes
import AviaryKit
import Foundation
import HTTPServer
import JSON
import Routes
import TLS

/// Makes the client's response from the result of a call.
struct Translation {
    /// These headers concern only the connection to the node.
    private static let localHeaders: [String] = [
        "aviary-ensemble", "aviary-members", "connection", "content-length", "date", "keep-alive",
        "transfer-encoding",
    ]

    let manner: Forwarding.Manner
    /// Why the request did not have the login; nil if it had.
    let withheld: LendingRule.Reason?
    /// The file of the login's token.
    var tokenPath: String?
    var isHead: Bool = false

    private var hasProxysKey: Bool { if case .newKey = manner { true } else { false } }

    func response(to error: AviaryError, for head: HTTPRequestHead) -> HTTPResponse {
        let refusal = response(to: error)
        // Only a node knows which web pages may read. An ended stream tells them nothing.
        var headers = HTTPResponseHeaders()
        headers.add("Access-Control-Allow-Origin", "*")
        headers.add("Cache-Control", "no-store")
        return head.endedEventStream(insteadOf: refusal.status, adding: headers) ?? refusal
    }

    /// The node's refusal if that is the whole truth, and else a problem of the proxy.
    func response(to error: AviaryError) -> HTTPResponse {
        if let refusal = error.response, isWholeTruth(error) { return response(to: refusal) }
        let detail = "Through the proxy: " + error.description.replacing("\n ", with: "")
        if error.knownCode == .certificate, let withheld,
            error.description.contains(TLSError.refusalByPeer)
        {
            return Problem(
                .unauthenticated, "The nodes require a certificate. " + withheld.explanation
            ).response()
        }
        if error.kind == .usage { return Problem(.badRequest, detail).response() }
        // The call has ended although another node may work.
        if error.isTemporary, manner == .read {
            let advice =
                ". Its node has failed, and a second wait would skip events. Ask with since."
            return Problem(.stopping, detail + advice).response()
        }
        let mayBeRepeated = manner == .read || manner == .harmless || error.outcome == .notApplied
        var problem = Problem(mayBeRepeated ? .noQuorum : .outcomeUnknown, detail)
        if manner != .read { problem.outcome = .init(rawValue: error.outcome.rawValue) ?? .unknown }
        return problem.response()
    }

    private func isWholeTruth(_ error: AviaryError) -> Bool {
        if manner == .read || error.outcome != .unknown { return true }
        switch manner {
        // A repeated release gets 404 or 410, which its client has to expect anyway.
        case .harmless: return error.kind != .unavailable
        // The client knows nothing of the proxy's slots.
        case .newKey: return false
        // The refusal of a later copy says nothing about a lost one.
        case .read, .ownKey, .once: return error.kind == .outcomeUnknown
        }
    }

    func response(to answer: Answer, stream: HTTPBodyStream? = nil) -> HTTPResponse {
        var headers = HTTPResponseHeaders()
        for (name, value) in answer.headers {
            if Self.localHeaders.contains(where: name.isFieldName) { continue }
            if hasProxysKey, name.isFieldName("aviary-key-next") { continue }
            // A browser would ask for a password, although the login is the trouble.
            let isOfLogin = withheld == nil && name.isFieldName("www-authenticate")
            headers.add(foreignName: name, value: isOfLogin ? #"Bearer realm="aviary""# : value)
        }
        // The dashboard recognizes the proxy by this header.
        headers.add("Via", "1.1 aviary-proxy")
        // The answer to HEAD has the length of a body that is not sent.
        let hasLength = isHead && answer.status != 204 && answer.status != 304
        var response = HTTPResponse(
            status: answer.status, headers: headers, body: explainedBody(of: answer),
            stream: stream ?? (hasLength ? HTTPBodyStream(lengthBytes: answer.contentLength) : nil))
        response.isRepeatable = manner == .read
        return response
    }

    /// A node cannot know why a request lacks the login.
    private func explainedBody(of answer: Answer) -> [UInt8] {
        // The page of a balancer is no problem document, and stays as it is.
        guard answer.status == 401, case .object(var problem)? = try? JSONParser.parse(answer.body),
            let place = problem.members.firstIndex(where: { $0.key.elementsEqual("detail".utf8) }),
            let detail = problem.members[place].value.text
        else { return answer.body }
        problem.members[place].value = .text("\(withheld?.explanation ?? refusedLogin) \(detail)")
        var json = JSONWriter()
        JSONValue.object(problem).write(to: &json)
        return json.bytes + [UInt8(ascii: "\n")]
    }

    private var refusedLogin: String {
        guard let tokenPath else {
            return "The proxy's login is refused. Log in again, and then start the proxy again."
        }
        let remark = FileManager.default.fileExists(atPath: tokenPath) ? "" : ", which is missing"
        return "The proxy's token is refused. Write a valid one to \(tokenPath)\(remark)."
    }
}

extension Answer {
    var contentLength: Int? { header("Content-Length").flatMap { Int($0) } }
}

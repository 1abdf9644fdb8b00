/// Why each address has failed during one call.
struct AddressFailures {
    private var endpoints: [Endpoint]
    private var latest: [Endpoint: CallFailure] = [:]
    private var contact: CallFailure.Contact = .nothing
    private var lastRefusal: Answer?
    private var lacksLeader: Bool = false

    init(_ endpoints: [Endpoint]) {
        self.endpoints = endpoints
    }

    var hasConnected: Bool { contact > .nothing }

    var hasMetStranger: Bool {
        latest.values.contains { $0.error.response?.isFromStranger == true }
    }

    var hasMetMember: Bool {
        latest.values.contains { failure in
            guard let answer = failure.error.response else { return false }
            return answer.isFromNode && !answer.isFromStranger
        }
    }

    mutating func add(_ failure: CallFailure, at node: Endpoint) {
        if !endpoints.contains(node) { endpoints.append(node) }
        // The last attempt is short, so its silence says less than an earlier answer.
        if failure.contact != .silence || latest[node]?.contact ?? .nothing <= .silence {
            latest[node] = failure
        }
        if failure.error.outcome == .notApplied, failure.error.response?.isFromStranger != true {
            lastRefusal = failure.error.response ?? lastRefusal
        }
        contact = max(contact, failure.contact)
        lacksLeader = lacksLeader || ["electing", "no-quorum"].contains(failure.error.code)
    }

    /// Nil unless the certificate was refused at each of these nodes.
    func certificateError(of nodes: [Endpoint]) -> AviaryError? {
        guard nodes.allSatisfy({ latest[$0]?.error.knownCode == .certificate }) else { return nil }
        return AviaryError(.denied, code: .certificate, lines.joined(separator: "\n"))
    }

    /// With `isUnchanged`, the error may say that nothing was changed.
    func outageError(_ request: Request, isUnchanged: Bool, _ wording: (any ErrorWording)?)
        -> AviaryError
    {
        if let wait = latest.values.first(where: { $0.error.knownCode == .justRestored }) {
            return wait.error
        }
        let summary =
            lacksLeader
            ? "no leader" + (isUnchanged ? ", nothing was changed" : "")
            : "no node can serve the request"
        let advice =
            contact == .page
            ? "Check the address, and whether the proxy reaches a node with a leader."
            : wording?.advice(for: request, hasReachedNode: hasConnected)
        let reasons = lines.map { "\n  " + $0 }.joined()
        var error = AviaryError(
            .unavailable, "\(summary):\(reasons)" + (advice.map { "\n" + $0 } ?? ""))
        error.response = lastRefusal
        return error
    }

    private var lines: [String] {
        endpoints.compactMap { node in latest[node].map { "\(node): \($0.error)" } }
    }
}

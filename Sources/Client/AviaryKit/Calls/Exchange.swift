/// One request to one address.
struct Exchange {
    enum Purpose: Equatable {
        /// Checks that the node is alive. A write to a frozen node would have an unknown outcome,
        /// and a slow request would wait there for a long time.
        case probe
        /// Learns for how long keys are kept, before a key is sent again.
        case retention
        /// The request that the call is about, after so many redirects.
        case request(redirects: Int)
    }

    let purpose: Purpose
    /// It lacks the client's headers and the token.
    let request: Request
    let endpoint: Endpoint
    let timeout: Duration
    var sentAt: ContinuousClock.Instant
    /// The token of the client's file, unless the request has its own.
    var token: String?
    /// Whether the node has just refused this request with an older token.
    var isRepetition: Bool = false

    var isSigned: Bool { token?.isEmpty == false }

    /// The request as it leaves. Its own headers outrank the token, and the token outranks `headers`.
    func signedRequest(headers: [String: String]) -> Request {
        var signed = request
        if isSigned, let token { signed.headers["Authorization"] = "Bearer " + token }
        signed.headers.merge(headers) { own, _ in own }
        return signed
    }

    /// Classifies the reply, and notes what the reply says about the token and the write's message.
    func result(
        of reply: Result<Answer, TransportFailure>, settings: ClientSettings,
        _ context: inout CallContext
    ) -> Result<Answer, CallFailure> {
        if case .success(let answer) = reply,
            request.headers["Aviary-Message"] ?? settings.headers["Aviary-Message"] != nil,
            let warning = answer.header("Aviary-Warning"),
            !exchange(&context.memory.hasReportedWarning, with: true)
        {
            context.notes.append(.report("warning: \(warning)"))
        }
        switch CallFailure.classify(
            reply, of: self, wording: settings.wording)
        {
        case .success(var answer):
            if isSigned, answer.isFromNode { context.notes.append(.tokenAccepted) }
            answer.endpoint = endpoint
            answer.sentAt = sentAt
            return .success(answer)
        case .failure(let failure):
            if isSigned, failure.error.kind == .notFound { context.notes.append(.tokenAccepted) }
            return .failure(failure)
        }
    }
}

/// Why a request has failed, and what that says about its address.
struct CallFailure: Error {
    /// What a request has found at an address.
    enum Contact: Comparable { case nothing, silence, page, node }

    var error: AviaryError
    var contact: Contact = .nothing
    /// See `TransportFailure.isOfOldConnection`.
    var isOfOldConnection: Bool = false
    /// The token of a file that has got 401.
    var refusedToken: String?

    init(_ error: AviaryError) {
        self.error = error
    }

    /// A failure after which another node is asked.
    init(temporary error: AviaryError, contact: Contact) {
        self.error = error
        self.error.isTemporary = true
        self.contact = contact
    }

    /// Decides whether a reply is a success, and if not, whether its request may be sent again.
    static func classify(
        _ reply: Result<Answer, TransportFailure>, of exchange: Exchange,
        wording: (any ErrorWording)?
    ) -> Result<Answer, CallFailure> {
        switch reply {
        case .failure(let failure):
            return .failure(unanswered(exchange, failure))
        case .success(let answer) where !answer.isFromNode:
            // A proxy may pass on only /v1, so its page is harmless as the answer to a probe.
            let isHarmless = exchange.purpose == .probe && answer.status < 500 && !answer.asksForTLS
            return isHarmless ? .success(answer) : .failure(page(answer, exchange))
        case .success(let answer) where answer.isFromStranger:
            var error = AviaryError(
                .unavailable, code: .otherEnsemble, "it belongs to another ensemble")
            error.response = answer
            return .failure(CallFailure(temporary: error, contact: .node))
        case .success(let answer) where answer.status < 400:
            return .success(answer)
        case .success(let answer):
            var failure = refusal(answer, of: exchange, wording: wording)
            if exchange.request.file != nil { failure.error.isTemporary = false }
            return .failure(failure)
        }
    }

    private static func unanswered(_ exchange: Exchange, _ cause: TransportFailure) -> CallFailure {
        var failure: CallFailure
        switch cause.stage {
        case .refusedCertificate:
            let error = AviaryError(.denied, code: .certificate, cause.reason)
            return CallFailure(temporary: error, contact: .nothing)
        case .connecting:
            let error = AviaryError(.unavailable, cause.reason)
            failure = CallFailure(temporary: error, contact: .nothing)
        case .sent where exchange.request.isRepeatable:
            let error = AviaryError(.unavailable, cause.reason, outcome: .unknown)
            failure = CallFailure(temporary: error, contact: .silence)
        case .transferring where exchange.request.isRepeatable:
            let reason = "\(exchange.endpoint): \(cause.reason)"
            return CallFailure(AviaryError(.unavailable, reason, outcome: .unknown))
        case .sent, .transferring:
            return unknownOutcome(of: exchange, reason: cause.reason)
        }
        failure.isOfOldConnection = cause.isOfOldConnection
        return failure
    }

    /// For an answer that no node has sent, such as a maintenance page. A proxy may have passed the
    /// request on nevertheless.
    private static func page(_ answer: Answer, _ exchange: Exchange) -> CallFailure {
        let reason =
            answer.asksForTLS
            ? "this port has TLS, so use https:// or add --cacert"
            : "the answer (status \(answer.status)) has no header Aviary-Node, "
                + "so it comes from a proxy or another server"
        guard exchange.request.isRepeatable else {
            return unknownOutcome(of: exchange, reason: reason)
        }
        var failure = CallFailure(AviaryError(.unavailable, reason, outcome: .unknown))
        failure.error.isTemporary = exchange.request.file == nil
        failure.contact = .page
        return failure
    }

    private static func refusal(
        _ answer: Answer, of exchange: Exchange, wording: (any ErrorWording)?
    ) -> CallFailure {
        var failure = CallFailure(AviaryError(answer, wording))
        failure.contact = .node
        let error = failure.error
        if error.kind == .outcomeUnknown {
            failure.error.isTemporary =
                exchange.request.isRepeatable && error.knownCode != .slotLost
        }
        // The write is applied, and another node has its answer.
        if exchange.request.key != nil, error.knownCode == .nodeBehind {
            failure.error.isTemporary = true
        }
        if error.knownCode == .unauthenticated, error.outcome == .notApplied, exchange.isSigned {
            failure.refusedToken = exchange.token
        }
        return failure
    }

    private static func unknownOutcome(of exchange: Exchange, reason: String) -> CallFailure {
        let text = "\(exchange.endpoint): \(reason); the write may or may not have happened"
        return CallFailure(AviaryError(.outcomeUnknown, text))
    }
}

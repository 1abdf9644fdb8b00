package import JSON
package import Jute

/// An error answer: the "problem details" of RFC 9457, with additional JSON members for Aviary.
package struct Problem: Error, Sendable {
    /// Whether the request changed anything.
    package enum Outcome: String, Sendable {
        case notApplied = "not-applied"
        case applied
        case unknown
    }

    package var code: ProblemCode
    package var detail: String
    package var path: ZnodePath?
    package var zxid: Zxid?
    package var outcome: Outcome
    /// Further members of the JSON object, such as `etag`, `stat` or `operationIndex`. They depend
    /// on `code`.
    package var members: [(name: String, value: any JSONWritable & Sendable)]
    /// The value of the header `Allow`, in an answer with status 405.
    package var allow: String?
    /// The value of the header `ETag`, in an answer with status 404 or 412: the current entity tag.
    package var etag: EntityTag?
    /// Set if a token is refused that the ensemble may have added a moment ago.
    package var isOfNewToken: Bool = false
    /// Set if the node cannot tell whether a token is valid, because it has no leader.
    package var isOfUncheckedToken: Bool = false
    /// The name of a token that is refused because it has expired. The answer does not contain it.
    package var expiredName: String?

    package init(
        _ code: ProblemCode, _ detail: String? = nil, path: ZnodePath? = nil, zxid: Zxid? = nil,
        members: KeyValuePairs<String, any JSONWritable & Sendable> = [:], etag: EntityTag? = nil
    ) {
        self.code = code
        self.detail = detail ?? code.explanation
        self.path = path
        self.zxid = zxid
        self.members = members.map { ($0.key, $0.value) }
        self.etag = etag
        let isUnknown = code == .outcomeUnknown || code == .internalError || code == .slotLost
        outcome = isUnknown ? .unknown : .notApplied
    }

    package var status: Int { code.status }

    /// The body, as one JSON object.
    package var body: [UInt8] {
        JSONWriter.line(reserving: 512) { json in
            json.member("type", "/v1/problems/\(code.name)")
            json.member("title", code.title)
            json.member("status", status)
            json.member("detail", detail)
            json.member("code", code.name)
            if let path, let text = String(validating: path.bytes, as: UTF8.self) {
                json.member("path", text)
            }
            json.member("zxid", ifPresent: zxid)
            json.member("retryable", code.isRetryable)
            json.member("outcome", outcome.rawValue)
            for member in members {
                json.key(text: member.name)
                member.value.write(to: &json)
            }
        }
    }
}

extension Problem {
    /// The advice for a request that accepts `atomic=false`.
    package static let adviceToGoInSteps: String =
        "Add --in-steps, or atomic=false over HTTP, to use several transactions."

    /// `advice` names the way that works. By default, that is a higher limit.
    package static func transactionTooLarge(
        operations: Int, bytes: Int, extra: Int, path: ZnodePath? = nil, zxid: Zxid? = nil,
        advice: String? = nil
    ) -> Problem {
        let remedy =
            advice
            ?? "jute.maxbuffer raises this limit only if every member supports it: see cluster.maxbufferConfirmed."
        return Problem(
            .transactionTooLarge,
            "A transaction has at most \(juteMaximumLength + extra) bytes. Nothing was changed. \(remedy)",
            path: path, zxid: zxid,
            members: ["operations": operations, "bytes": bytes, "limit": juteMaximumLength + extra])
    }
}

extension ProblemCode {
    /// The code for an error code of ZooKeeper. Nil if no operation of Aviary causes this error.
    package static func matching(_ error: ErrorCode) -> ProblemCode? {
        switch error {
        case .noNode: .noNode
        case .nodeExists: .nodeExists
        case .badVersion: .preconditionFailed
        case .notEmpty: .notEmpty
        case .noChildrenForEphemerals: .ephemeralParent
        case .noAuth: .forbidden
        case .invalidACL: .badACL
        case .badArguments, .marshallingError: .badRequest
        case .sessionExpired: .sessionExpired
        case .quotaExceeded: .quota
        case .throttledOp: .throttled
        case .unimplemented: .notEnabled
        case .reconfigDisabled: .staticMembers
        case .reconfigInProgress: .changeInProgress
        case .newConfigNoQuorum: .wouldLoseQuorum
        case .runtimeInconsistency: .failedDependency
        default: nil
        }
    }
}

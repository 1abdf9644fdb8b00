import Foundation

/// A node's refusal, or the reason why no node has answered.
public struct AviaryError: Error, CustomStringConvertible {
    public enum Kind: Sendable {
        case usage, conflict, notFound, unavailable, outcomeUnknown, lockBusy, lockLost, denied,
            other
    }

    public enum Outcome: String, Sendable {
        case notApplied = "not-applied"
        case applied, unknown
    }

    public let kind: Kind
    public let description: String
    /// A node's problem code, such as `no-node`.
    public let code: String?
    /// Whether the request has changed anything.
    public internal(set) var outcome: Outcome
    /// Whether the same request may be sent again, and may then succeed.
    package internal(set) var isTemporary: Bool = false
    /// The node's whole response, if this error is its refusal. After an outage, the last refusal of a
    /// node that has changed nothing.
    package internal(set) var response: AviaryAnswer?
    /// A JWT also expires during its issuer's outage, so this is no revocation.
    package private(set) var isOfExpiredToken: Bool = false

    /// The protected parts of a subtree that the client may not read.
    package private(set) var hiddenParts: [String] = []

    package var knownCode: KnownCode? { code.flatMap(KnownCode.init) }

    package var refusesCredentials: Bool { kind == .denied && knownCode != .certificate }

    static let cancelled: AviaryError = AviaryError(.unavailable, "the call was cancelled")
    static let sessionClosed: AviaryError = AviaryError(
        .lockLost, code: .sessionExpired, "the session was closed")

    package init(_ kind: Kind, code: String? = nil, _ description: String, outcome: Outcome? = nil)
    {
        self.kind = kind
        self.code = code
        self.description = description
        self.outcome = outcome ?? (kind == .outcomeUnknown ? .unknown : .notApplied)
    }

    package init(_ kind: Kind, code: KnownCode, _ description: String, outcome: Outcome? = nil) {
        self.init(kind, code: code.rawValue, description, outcome: outcome)
    }

    /// Reads the problem document of an answer.
    init(_ answer: Answer, _ wording: (any ErrorWording)?) {
        let problem: ProblemDocument
        do { problem = try answer.decoded() } catch {
            // The answer to HEAD has no body, and a proxy may have replaced the body.
            self.init(
                answer.status >= 500 ? .outcomeUnknown : .other,
                "the node has answered with the status \(answer.status)")
            response = answer
            return
        }
        let kind: Kind =
            switch (problem.knownCode, answer.status) {
            case _ where problem.outcome == "unknown": .outcomeUnknown
            case (.held, _): .lockBusy
            case (.fenceLost, _), (.sessionExpired, _): .lockLost
            case (_, 400): .usage
            case (_, 401), (_, 403): .denied
            case (_, 404): .notFound
            case (_, 409), (_, 412): .conflict
            case (_, 429), (_, 503): .unavailable
            default: .other
            }
        let path = problem.path.map { $0 + ": " } ?? ""
        self.init(
            kind, code: problem.code,
            "\(path)\(wording?.explanation(of: problem) ?? problem.text) (\(problem.code))",
            outcome: problem.outcome.flatMap(Outcome.init) ?? .unknown)
        response = answer
        hiddenParts = problem.hiddenParts
        isOfExpiredToken = problem.check == "expired"
        // Every node would give these answers, and usually for longer than a call lasts.
        let isLasting = [.held, .tooManyKeys].contains(problem.knownCode)
        isTemporary = outcome == .notApplied && problem.retryable == true && !isLasting
    }
}

package struct ProblemDocument: Decodable {
    package struct Stat: Decodable { package let version: Int }

    package let code: String
    package let stat: Stat?
    package let oldest: String?
    /// The check that a JWT has failed.
    package let check: String?
    let detail: String?
    let path: String?
    let paths: [String]?
    let outcome: String?
    let retryable: Bool?

    package var knownCode: KnownCode? { KnownCode(rawValue: code) }
    package var hiddenParts: [String] { knownCode == .forbidden ? paths ?? [] : [] }
    package var text: String { detail ?? "" }
}

/// Lets the command line put errors into its own words.
package protocol ErrorWording: Sendable {
    func explanation(of problem: ProblemDocument) -> String
    /// What to do if no node could serve a request.
    func advice(for request: Request, hasReachedNode: Bool) -> String
}

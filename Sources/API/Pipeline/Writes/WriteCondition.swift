package import APITypes
package import HTTPServer
package import Replica
package import Routes

extension Condition {
    /// Reads the condition of a `PUT` or `DELETE` of a znode.
    ///
    /// - Source: RFC 9110, section 13.1; `openapi/aviary.yaml`, parameters `ifMatch`, `createOnly`
    ///   and `version`.
    /// - Throws: `bad-request`, `bad-parameter`.
    package init(headers: HTTPHeaders, query: Query, ensemble: UInt32 = 0) throws(Problem) {
        self.init(ifMatch: try EntityTagCondition.parse(headers.values("If-Match"), in: ensemble))
        version = try query.version() ?? -1
        switch try EntityTagCondition.parse(headers.values("If-None-Match")) {
        case nil: return
        case .any: mustBeMissing = true
        case .tags:
            throw Problem(.badRequest, "On writes, If-None-Match can only be *.")
        }
        guard self == .isMissing else {
            throw Problem(.badRequest, "The conditions contradict each other.")
        }
    }

    package init(ifMatch: EntityTagCondition?) {
        self = .none
        mustExist = ifMatch != nil
        if case .tags(let tags) = ifMatch {
            mzxids = tags.compactMap(\.mzxid)
        }
    }
}

package struct ReadCondition: Equatable, Sendable {
    package var ifMatch: EntityTagCondition?
    package var ifNoneMatch: EntityTagCondition?

    package init(headers: HTTPHeaders, ensemble: UInt32 = 0) throws(Problem) {
        ifMatch = try EntityTagCondition.parse(headers.values("If-Match"), in: ensemble)
        ifNoneMatch = try EntityTagCondition.parse(headers.values("If-None-Match"), in: ensemble)
    }

    /// Whether the client has seen that the znode does not exist.
    package var knowsAbsence: Bool {
        if case .tags(let tags) = ifNoneMatch { tags.contains(.missing) } else { false }
    }

    package enum Verdict: Equatable, Sendable {
        case serve
        /// Status 304: the client already has this state.
        case notModified
        /// Status 412: `If-Match` has no tag of this state.
        case failed
    }

    /// - Parameter current: The tag of the answer that the client would get without conditions.
    /// - Returns: What to answer. `If-Match` is checked first (RFC 9110, section 13.2.2).
    package func verdict(current: EntityTag) -> Verdict {
        if case .tags(let tags) = ifMatch,
            !tags.contains(where: { $0.weaklyMatches(current) })
        {
            return .failed
        }
        switch ifNoneMatch {
        case nil: return .serve
        case .any: return .notModified
        case .tags(let tags):
            return tags.contains { $0.weaklyMatches(current) } ? .notModified : .serve
        }
    }
}

package import APITypes
package import HTTPServer
package import JSON
package import Jute

extension Call {
    /// The header fields that every answer to this request carries.
    package func responseHeaders(zxid: Zxid, hasStat: Bool = false) -> HTTPResponseHeaders {
        context.headers(requestID, zxid: zxid, isHeld: wait != nil, hasStat: hasStat)
    }

    package func response(
        status: Int = 200, zxid: Zxid, tag: EntityTag? = nil,
        type: StaticString = "application/json", _ body: [UInt8]
    ) -> HTTPResponse {
        var headers = self.responseHeaders(zxid: zxid)
        headers.add("Content-Type", type)
        if let tag { headers.add(tag) }
        return HTTPResponse(status: status, headers: headers, body: body)
    }

    package func json(
        status: Int = 200, zxid: Zxid, tag: EntityTag? = nil,
        reserving capacity: Int = 256, _ members: (inout JSONWriter) -> Void
    ) -> HTTPResponse {
        var body = JSONWriter.line(reserving: capacity, members)
        // A slow client keeps the whole buffer, but only its content counts for `http.memory.max`.
        if body.capacity > 2 * body.count + 4_096 {
            body = body.withUnsafeBufferPointer { Array($0) }
        }
        return response(status: status, zxid: zxid, tag: tag, body)
    }

    /// An answer without a body.
    package func noContent(zxid: Zxid) -> HTTPResponse {
        HTTPResponse(status: 204, headers: self.responseHeaders(zxid: zxid))
    }

    package func text(status: Int = 200, zxid: Zxid, _ body: String) -> HTTPResponse {
        response(
            status: status, zxid: zxid, type: "text/plain; charset=utf-8", Array(body.utf8))
    }

    /// An answer with a streamed body.
    package func streamed(
        _ stream: HTTPBodyStream, _ type: StaticString
    ) -> HTTPResponse {
        var headers = context.headers(requestID, zxid: context.node.servedZxid, isHeld: true)
        headers.add("Content-Type", type)
        // This header tells proxies such as nginx to pass on each event immediately.
        headers.add("X-Accel-Buffering", "no")
        return HTTPResponse(status: 200, headers: headers, stream: stream)
    }

    /// Checks the conditions of a read.
    ///
    /// - Returns: An answer with status 304 if the client already has this state. Nil if the client
    ///   needs the state.
    /// - Throws: `precondition-failed` if `If-Match` has no tag of this state.
    package func notModifiedResponse(
        _ path: ZnodePath, state: ZnodeState, tag: EntityTag, condition: ReadCondition,
        zxid: Zxid
    ) throws(Problem) -> HTTPResponse? {
        if condition.ifMatch == nil, condition.ifNoneMatch == nil { return nil }
        return try notModifiedResponse(
            tag, condition, zxid: zxid,
            else: .failedCondition(path, state: state, tag: tag, zxid: zxid))
    }

    /// Checks the conditions of a read. This method also works for resources that are not znodes.
    package func notModifiedResponse(
        _ tag: EntityTag, _ condition: ReadCondition, zxid: Zxid,
        else failure: @autoclosure () -> Problem = Problem(.preconditionFailed)
    ) throws(Problem) -> HTTPResponse? {
        switch condition.verdict(current: tag) {
        case .serve:
            return nil
        case .failed:
            throw failure()
        case .notModified:
            var headers = self.responseHeaders(zxid: zxid)
            headers.add(tag)
            return HTTPResponse(status: 304, headers: headers)
        }
    }
}

extension Problem {
    /// The problem `precondition-failed` (412), with the state that did not meet the condition.
    static func failedCondition(
        _ path: ZnodePath, state: ZnodeState?, tag: EntityTag?, zxid: Zxid?
    ) -> Problem {
        guard let state, let tag else {
            return Problem(.preconditionFailed, path: path, zxid: zxid)
        }
        return Problem(
            .preconditionFailed, path: path, zxid: zxid, members: ["etag": tag, "stat": state],
            etag: tag)
    }
}

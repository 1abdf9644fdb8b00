package import APITypes
import Access
import HTTPServer
import History
import JSON
import Jute
import Node
import NodeCore
package import Pipeline
import Replica
import Routes
import Synchronization
import ZnodeTree

/// The parameter `until`: whether a waiting read waits until the znode exists, or until it is
/// deleted. Without this parameter, the read waits for a new entity tag.
private enum WaitCondition: String, CaseIterable {
    case exists
    case deleted
}

/// Reads of `/v1/znodes`. It is a class, because closures would copy a struct for each request.
package final class ZnodeReads: Sendable {
    let node: any NodeInterface
    let freshness: Freshness
    let past: PastReads

    init(node: any NodeInterface, freshness: Freshness, past: PastReads) {
        self.node = node
        self.freshness = freshness
        self.past = past
    }

    /// `GET` and `HEAD /v1/znodes/{path}`.
    package func readZnode(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        let form = try Representation(headers: call.headers, query: call.query)
        let condition = try ReadCondition(headers: call.headers, ensemble: call.ensemble)
        if let reply = try tryFastPath(path, form: form, condition: condition, for: call) {
            return reply
        }
        let until = try call.query.choice("until", WaitCondition.self)
        if let point = try call.query.zxidOrTime("at", now: node.wallClock) {
            return try past.readZnode(path, at: point, form: form, condition: condition, for: call)
        }
        let isShort: @Sendable () -> Bool = { self.isShort(path) }
        guard let until else {
            // The entity tag of a raw answer depends only on the znode's value. It stays the same
            // when children are created or deleted, so do not wait for such changes.
            let kinds: Interest.Kinds = form == .raw ? .all.subtracting(.childrenChanged) : .all
            return try freshness.readOrWait(
                call, kind: "znode", interests: [Interest(path, scope: .node, kinds: kinds)],
                knowsAbsence: condition.knowsAbsence, isShort: isShort
            ) {
                trigger throws(Problem) in
                return trigger.resultIfModified(
                    try self.znodeResponse(path, form: form, condition: condition, for: call))
            }
        }
        let interest = Interest(path, scope: .node, kinds: until == .exists ? .created : .deleted)
        // The znode's czxid at the last attempt. If the czxid is different now, the znode was
        // deleted after that attempt.
        let seen = Mutex<Zxid?>(nil)
        return try freshness.readOrWait(
            call, kind: "znode", interests: [interest], isShort: isShort
        ) {
            trigger throws(Problem) in
            let czxid = self.node.served.read { $0.stat(of: path)?.czxid }
            let before = seen.withLock { exchange(&$0, with: czxid) } ?? czxid
            let isReached = until == .exists ? czxid != nil : czxid == nil || czxid != before
            // If `trigger` is `changed`, the change that the client waits for has happened. The
            // wait is then over, even if another client has already undone this change.
            if trigger == .anything, !isReached { return nil }
            return .answer(
                try self.znodeResponse(path, form: form, condition: condition, for: call))
        }
    }

    private func isShort(_ path: ZnodePath) -> Bool {
        node.served.read { $0.stat(of: path)?.dataLength ?? 0 } <= InlineWork.bytes
    }

    /// For the most frequent requests: a local or linearizable read that does not wait. Gives the same
    /// answer as the long way.
    ///
    /// - Returns: Nil for any other request.
    @inline(__always) private func tryFastPath(
        _ path: ZnodePath, form: Representation, condition: ReadCondition, for call: Call
    ) throws(Problem) -> Reply? {
        guard call.wait == nil, !call.headers.contains("Aviary-Min-Zxid") else { return nil }
        let parameters = call.query.count - (call.query.contains("raw") ? 1 : 0)
        let isLocal = parameters == 1 && call.query.has("consistency", "local")
        guard
            parameters == 0 || isLocal
                || parameters == 1 && call.query.has("consistency", "linearizable")
        else { return nil }
        let role = node.roleSummary
        if isLocal || role.isOnlyVoter {
            guard role.hasServed else { return nil }
            return try smallZnodeResponse(path, form: form, condition: condition, for: call).map(
                Reply.now)
        }
        return .confirmed { [self] () throws(Problem) in
            let small = try freshness.readInlineIfShort { () throws(Problem) in
                try smallZnodeResponse(path, form: form, condition: condition, for: call)
            }
            if let small { return .now(small) }
            return try freshness.readAfterWaiting({ isShort(path) }) { [self] () throws(Problem) in
                freshness.recordStateAge(call)
                return .now(try znodeResponse(path, form: form, condition: condition, for: call))
            }
        }
    }

    /// Nil if the znode is missing or large.
    private func smallZnodeResponse(
        _ path: ZnodePath, form: Representation, condition: ReadCondition, for call: Call
    ) throws(Problem) -> HTTPResponse? {
        freshness.recordStateAge(call)
        return try node.served.read { tree throws(Problem) in
            // The answer is written under the lock, so it must not take longer than a lookup or two.
            guard let znode = tree.find(path), case let state = ZnodeState(znode, in: tree),
                state.stat.dataLength <= 2 << 10,
                case let acl = tree.acl(of: znode), acl.count <= 4
            else { return nil }
            try call.credentials.check(.read, on: path, acl)
            return try tree.withData(of: znode) { data throws(Problem) in
                try Self.makeResponse(
                    state,
                    data: data?.assumingMemoryBound(to: UInt8.self) ?? .init(start: nil, count: 0),
                    path: path, form: form, condition: condition, for: call, zxid: tree.lastApplied)
            }
        }
    }

    private func znodeResponse(
        _ path: ZnodePath, form: Representation, condition: ReadCondition, for call: Call
    ) throws(Problem) -> HTTPResponse {
        let (found, zxid) = node.served.read { tree in
            (PastZnode(path, in: tree), tree.lastApplied)
        }
        guard let found else { throw Problem(.noNode, path: path, zxid: zxid, etag: .missing) }
        try call.credentials.check(.read, on: path, found.attributes.acl)
        return try Self.makeResponse(
            found, path: path, form: form, condition: condition, for: call, zxid: zxid)
    }

    /// The answer with a znode. The caller has checked that the client is allowed to read the
    /// znode.
    static func makeResponse(
        _ found: PastZnode, path: ZnodePath, form: Representation,
        condition: ReadCondition, for call: Call, zxid: Zxid
    ) throws(Problem) -> HTTPResponse {
        try (found.data ?? []).withUnsafeBufferPointer { data throws(Problem) in
            try makeResponse(
                ZnodeState(found.attributes), data: data, path: path, form: form,
                condition: condition, for: call, zxid: zxid)
        }
    }

    private static func makeResponse(
        _ state: ZnodeState, data: UnsafeBufferPointer<UInt8>, path: ZnodePath,
        form: Representation, condition: ReadCondition, for call: Call, zxid: Zxid
    ) throws(Problem) -> HTTPResponse {
        let tag = (form == .raw ? state.rawTag : state.tag).named(call.ensemble)
        if let known = try call.notModifiedResponse(
            path, state: state, tag: tag, condition: condition, zxid: zxid)
        {
            return known
        }
        let hasStat = form == .raw || call.method == .head
        var headers = call.responseHeaders(zxid: zxid, hasStat: hasStat)
        headers.add(tag)
        // A note is no value. Clients compare the stated length with that of the body.
        let isHidden = form == .raw && DocumentNote.isNote(UnsafeRawBufferPointer(data))
        if hasStat {
            var shown = state
            if isHidden { shown.stat.dataLength = 0 }
            shown.write(to: &headers)
        }
        if form == .raw {
            headers.add("Content-Type", call.query.rawType ?? "application/octet-stream")
            headers.add("X-Content-Type-Options", "nosniff")
            headers.add("Content-Security-Policy", "sandbox; default-src 'none'")
            return HTTPResponse(status: 200, headers: headers, body: isHidden ? [] : Array(data))
        }
        headers.add("Content-Type", "application/json")
        let body = JSONWriter.line(reserving: 416 + path.bytes.count + data.count) { json in
            json.member("path", path)
            json.data(data, forcingBase64: form == .jsonBase64)
            json.member("stat", state)
            if call.wait != nil, condition.ifNoneMatch == nil, !call.query.contains("until") {
                json.member("hint", ErrorHints.waitWithoutTag)
            }
        }
        return HTTPResponse(status: 200, headers: headers, body: body)
    }

}

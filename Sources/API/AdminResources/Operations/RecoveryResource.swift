package import APITypes
import HTTPServer
import JSON
import Jute
import Monitoring
import Node
import NodeCore
package import Pipeline
import Storage
import Zab

// The recovery of this node, and the decisions that it needs from an administrator. All of this
// works without a quorum, and is for administrators only.

/// `/v1/recovery`.
package struct RecoveryResource: Sendable {
    let node: any NodeInterface
    let options: GatewayOptions

    /// Whether this node is healthy, and if not, why.
    func nodeHealth() -> NodeHealth {
        NodeHealth(node.status, reportDocument(), timeout: options.cluster.quorumTimeout)
    }

    /// The recovery report; nil if the node is not held.
    func reportDocument() -> ReportDocument? {
        node.recovery.report.map { ReportDocument(report: $0) }
    }

    /// `GET /v1/recovery`.
    package func readRecovery(_ call: Call) throws(Problem) -> Reply {
        let view = nodeHealth()
        return .now(
            call.json(zxid: node.servedZxid, reserving: 512) { json in
                json.member("state", view.state.rawValue)
                json.member("cause", view.cause)
                json.key("progress")
                if view.state == .repairing {
                    let status = node.status
                    json.object { json in
                        json.member("phase", status.protocolStatus.phase.rawValue)
                        json.member("receivedBytes", status.receivedBytes)
                    }
                } else {
                    json.null()
                }
                json.object("thresholds") { json in
                    json.member("maxLostTransactions", node.status.maxLostTransactions)
                }
                json.member("report", view.report)
            })
    }

    /// `GET /v1/recovery/report`.
    package func readReport(_ call: Call) throws(Problem) -> Reply {
        let condition = try ReadCondition(headers: call.headers)
        guard let document = reportDocument() else { throw Problem(.noReport) }
        let zxid = node.servedZxid
        if let known = try call.notModifiedResponse(document.tag, condition, zxid: zxid) {
            return .now(known)
        }
        return .now(
            call.json(zxid: zxid, tag: document.tag, reserving: 1_024) { json in
                document.write(of: node.id, to: &json)
            })
    }

    // MARK: The flag

    /// `PUT /v1/recovery/flag`: an administrator permits this node to discard its data.
    package func raiseFlag(_ call: Call) throws(Problem) -> Reply {
        let reason = try Self.parseReason(call.request.body)
        guard case .tags(let tags)? = try EntityTagCondition.parse(call.headers.values("If-Match"))
        else {
            throw Problem(
                .preconditionRequired, "If-Match must have the digest of the report.")
        }
        guard let document = reportDocument() else { throw Problem(.notHeld) }
        guard tags.contains(where: { $0.stronglyMatches(document.tag) }) else {
            throw Problem(
                .preconditionFailed, "The report has changed. Read it before you decide.",
                etag: document.tag)
        }
        let refusal: String?
        do throws(StorageError) {
            refusal = try node.recovery.rebuild(
                after: document.report, because: "flag over HTTP: \(reason)")
        } catch {
            throw Problem(.internalError, "\(error)")
        }
        if let refusal { throw Problem(.notHeld, refusal) }
        return .now(
            call.json(status: 202, zxid: node.servedZxid) { json in
                json.member("state", "repairing")
                json.member("report", document.digest)
            })
    }

    private static func parseReason(_ body: [UInt8]) throws(Problem) -> String {
        if JSONObject.isAbsent(body) { return "" }
        let form = #"The body must be {"reason":"…"}."#
        let object = try JSONObject(body, ["reason"], else: form)
        guard let reason = object["reason"] else { return "" }
        guard case .string(let text) = reason else { throw Problem(.badRequest, form) }
        return String(decoding: text, as: UTF8.self)
    }
}

extension NodeHealth {
    /// - Parameters:
    ///   - status: The status of the node.
    ///   - report: The recovery report; nil if the node is not held.
    ///   - timeout: If the node has had no leader for this time, it is stranded.
    init(
        _ status: NodeStatus, _ report: ReportDocument?, timeout: Duration
    ) {
        if let hold = status.protocolStatus.hold {
            self.init(state: .held, cause: hold.code, report: report?.digest)
        } else if status.isSynchronized {
            self.init(state: .healthy)
        } else if status.waitsForSpace {
            self.init(state: .stranded, cause: "no-space")
        } else if let leaderless = status.leaderlessFor, leaderless >= timeout,
            status.role == .leading || status.protocolStatus.phase != .synchronization
        {
            self.init(
                state: .stranded,
                cause:
                    status.integrity.lack
                    ?? (status.strangers.isEmpty ? "no-quorum" : "other-ensemble"))
        } else {
            self.init(
                state: .repairing,
                cause:
                    status.integrity.lack
                    ?? (status.role == .looking ? "electing" : "synchronizing"))
        }
    }
}

extension LogIntegrity {
    /// Why the node needs a leader's whole state; nil if its history is complete.
    fileprivate var lack: String? {
        switch self {
        case .trusted: nil
        case .empty: "empty"
        case .mayHaveLost: "lost-data"
        }
    }
}

extension HoldReason {
    var code: String {
        switch self {
        case .otherEnsemble: "other-ensemble"
        case .otherName: "other-name"
        case .wouldLose: "would-lose"
        }
    }
}

/// A recovery report and its digest.
struct ReportDocument: Sendable {
    let report: RecoveryReport
    var digest: String { report.digest }

    var tag: EntityTag { EntityTag(opaque: Array(digest.utf8)) }

    /// Writes the JSON members of the report. The caller begins and ends the JSON object.
    func write(of node: PeerID, to json: inout JSONWriter) {
        let lost: LostTransactions? =
            if case .wouldLose(let lost) = report.hold { lost } else { nil }
        json.member("node", node)
        json.member("digest", digest)
        json.member("cause", report.hold.code)
        json.member("detail", report.hold.explanation)
        json.member("mine", report.end)
        json.member("theirs", lost?.theirs)
        json.member("common", lost?.common)
        json.member("lost", lost?.count)
        json.objects("writesByPath", elements: report.writesByPath) { json, row in
            json.member("path", row.path)
            json.member("subtree", row.isSubtree)
            json.member("writes", row.writes)
            json.member("zxid", row.zxid)
            json.member("time", row.time)
        }
        json.objects("transactions", elements: report.lost) { json, transaction in
            json.member("zxid", transaction.zxid)
            json.member("time", transaction.time)
            json.member("paths", transaction.paths)
        }
    }
}

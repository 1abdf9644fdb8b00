package import APITypes
import Edits
import HTTPServer
import JSON
import Jute
import Node
package import Pipeline
import Replica
import Text
import ZnodeTree

/// Hard quotas. They are ordinary znodes below `/zookeeper/quota`, in ZooKeeper's layout.
package struct QuotasResource: Sendable {
    let node: any NodeInterface
    let freshness: Freshness
    let runner: ChangeRunner

    /// `GET /v1/quotas/{path}`.
    package func readQuota(_ call: Call) throws(Problem) -> Reply {
        try freshness.whenFresh(call, isShort: { true }) { () throws(Problem) in
            .now(try self.quotaResponse(call))
        }
    }

    private func quotaResponse(_ call: Call, written: Zxid? = nil) throws(Problem) -> HTTPResponse {
        let (quota, zxid) = node.served.read { ($0.quota(of: call.path), $0.lastApplied) }
        guard let quota else {
            let outer = node.served.read { $0.subtreeWithQuota(around: call.path) }
            throw Problem(
                .noQuota, outer.map { "The quota of \($0) applies here." }, path: call.path)
        }
        return call.json(zxid: written ?? zxid) { json in
            json.member("path", call.path)
            json.member("maxZnodes", quota.limits.znodes)
            json.member("maxBytes", quota.limits.bytes)
            json.member("znodes", quota.usage.count)
            json.member("bytes", quota.usage.bytes)
        }
    }

    /// `PUT /v1/quotas/{path}`.
    package func putQuota(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        guard !path.isRoot, !SystemPath.isHidden(path, from: .root),
            !Quotas.hasReservedName(path)
        else { throw Problem(.badRequest, "This path cannot have a quota.", path: path) }
        let form = #"The body must be {"maxZnodes":1000,"maxBytes":1000000}, or one of the two."#
        let body = try JSONObject(call.request.body, ["maxZnodes", "maxBytes"], else: form)
        func limit(_ name: StaticString) throws(Problem) -> Int64? {
            guard let value = body[name], value != .null else { return nil }
            let size = "\(name)" == "maxBytes" ? value.text.flatMap { Int(size: $0) } : nil
            guard let number = value.integer ?? size.map({ Int64($0) }), number >= 0 else {
                throw Problem(.badRequest, "A limit must be a whole number, and not negative.")
            }
            return number
        }
        let limits = HardLimits(znodes: try limit("maxZnodes"), bytes: try limit("maxBytes"))
        guard limits != HardLimits() else { throw Problem(.badRequest, form) }
        return changeQuota(call) { basis throws(Problem) in
            if let other = basis.tree.quotaOverlapping(path) {
                throw Problem(.quotaOverlap, "\(other) has a quota already.", path: path)
            }
            _ = try basis.missingAncestors(of: SystemPath.quota.appending(path.bytes.dropFirst()))
            return basis.tree.operations(toSet: limits, for: path)
        } answer: { zxid throws(Problem) in
            try self.quotaResponse(call, written: zxid)
        }
    }

    /// `DELETE /v1/quotas/{path}`.
    package func deleteQuota(_ call: Call) throws(Problem) -> Reply {
        changeQuota(call) { basis throws(Problem) in
            let tree = basis.tree
            guard tree.quota(of: call.path) != nil else { throw Problem(.noQuota, path: call.path) }
            return tree.operations(toRemoveQuotaOf: call.path)
        } answer: {
            call.noContent(zxid: $0)
        }
    }

    /// Writes the znodes of a quota in one transaction.
    ///
    /// - Parameters:
    ///   - call: The request.
    ///   - plan: Makes the operations from the current state.
    ///   - answer: Makes the answer. It gets the zxid of the transaction.
    /// - Returns: The first step.
    private func changeQuota(
        _ call: Call, plan: @escaping @Sendable (PlanningContext) throws(Problem) -> [Operation],
        answer: @escaping @Sendable (Zxid) throws(Problem) -> HTTPResponse
    ) -> Reply {
        .task { () throws(Problem) in
            let done = try await runner.run(
                call, as: call.administrator, on: .reading, retryPolicy: .untilDeadline
            ) {
                basis throws(Problem) in PlannedWrite(try plan(basis))
            }
            return try answer(done.last.zxid)
        }
    }
}

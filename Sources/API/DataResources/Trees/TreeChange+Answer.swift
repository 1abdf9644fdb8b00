import APITypes
import Access
import Edits
import HTTPServer
import JSON
import Jute
import Pipeline
import Replica
import ZnodeTree

extension TreeChange {
    /// Makes the change. A dry run only answers with the differences.
    func answer(_ call: Call, _ runner: ChangeRunner, _ past: PastReads) async throws(Problem)
        -> HTTPResponse
    {
        let caller = (call.credentials.role == .admin ? call.administrator : call.caller).restoring
            .stating(moment == nil ? .import : .rollback)
        if isDryRun {
            var plan = try await runner.preview(call, as: caller, on: .comparing, compare)
            plan.inUse = try await past.find(plan.lastWriters, for: call).inUse
            return call.json(
                zxid: plan.difference.currentTree.lastApplied, tag: plan.tag
            ) { TreePreview(plan: plan, moment: moment, limit: limit).write(to: &$0) }
        }
        let done = try await runner.run(
            call, as: caller, on: .comparing, retryPolicy: .attempts(16), planner: plan,
            review: { plan throws(Problem) in
                try await past.find(plan.lastWriters, for: call).inUse.requireEmpty()
            })
        return call.json(zxid: done.last.zxid) { json in
            json.member("zxid", done.last.zxid)
            for (name, count) in done.progress.counts.members { json.member(name, count) }
            json.member("kept", done.plan.difference.kept.count + done.plan.noted.conflicts.count)
            done.plan.writeRemarks(to: &json)
            json.member(
                "warning", ifPresent: done.progress.disorderedQueue.map(Self.warning))
        }
    }

    private static func warning(about queue: ZnodePath) -> String {
        """
        New sequential children of \(queue) may get lower numbers than the restored ones, because \
        the leader is ZooKeeper. Empty such a queue before you add to it.
        """
    }
}

import APITypes
import Access
import Edits
import HTTPServer
import History
import Jute
import Node
import NodeCore
import Pipeline
import Replica
import Zab
import ZnodeTree

extension PastReads {
    /// Looks up the last writers of a plan's keys, on the history's threads. The guards of the plan cover
    /// the time until it is applied.
    func find(_ writers: LastWriters?, for call: Call) async throws(Problem) -> LastWriters.Findings
    {
        guard var writers, !writers.isEmpty else { return LastWriters.Findings() }
        writers.ignoresHands = !node.status.protocolStatus.isLedByAviary
        if node.history.last < writers.tree.lastApplied {
            // The replica's thread gives the history a transaction a moment after the tree.
            let outcome = await awaitCompletion(orIfDropped: ReadOutcome.unavailable) {
                node.wait(for: .zero, timeout: call.timeLeft, complete: $0)
            }
            guard outcome == .ready else { throw Problem(.nodeBehind) }
        }
        // After that, a client does better to ask another member.
        let deadline = ContinuousClock.now + min(call.timeLeft, .seconds(3))
        while true {
            let findings = try await read(writers, for: call)
            guard findings.lacksHistory, awaitsHistory(for: writers) else { return findings }
            guard .now < deadline else {
                throw Problem(
                    .nodeBehind,
                    "This node is still fetching the history that tells who has written these keys."
                )
            }
            do { try await Task.sleep(for: .milliseconds(200)) } catch { throw Problem(.stopping) }
        }
    }

    /// A rollback or an import repairs something, so it does not wait for members that cannot be asked.
    private func awaitsHistory(for writers: LastWriters) -> Bool {
        members.isFetchingHistory && (members.floorAfterFetching != nil || writers.protectsHands)
    }

    private func read(_ writers: LastWriters, for call: Call) async throws(Problem)
        -> LastWriters.Findings
    {
        let result = await awaitCompletion(orIfDropped: .failure(.interrupted)) {
            node.history.readInBackground(
                isUrgent: call.credentials.role == .admin, hasLeft: { call.client.hasLeft },
                writers.find, complete: $0)
        }
        switch result {
        case .success(let findings): return findings
        case .failure(.interrupted): throw Problem(.abandoned)
        case .failure:
            throw Problem(.nodeBehind, "A part of the history was dropped while it was read.")
        }
    }
}

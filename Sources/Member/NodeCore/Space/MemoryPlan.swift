/// The shares of a process's memory. Each user of a share enforces it. They add up to more than the
/// whole, because they are rarely used at the same time.
package struct MemoryPlan: Sendable {
    private let totalBytes: Int

    package init(totalBytes: Int = .max) { self.totalBytes = totalBytes }

    package func limited(to bytes: Int) -> MemoryPlan {
        MemoryPlan(totalBytes: min(totalBytes, bytes))
    }

    /// The served tree, or an imported one. The rest is for unused space between the znodes, for a
    /// second tree while the node receives a leader's whole state, and for the shares below.
    package var treeBytes: Int { totalBytes / 4 }
    /// Unused memory between small allocations that counts as harmless.
    package var fragmentedBytes: Int { totalBytes / 4 }
    /// The log after a snapshot. If its sidecar is lost, a start does not know what is committed, and
    /// keeps this whole log in memory.
    package var logBytes: Int { totalBytes / 8 }
    /// By how much the process may grow during one read of an earlier state.
    package var lookBackBytes: Int { totalBytes / 8 }
    /// The served tree together with the trees of requests: earlier states, imports, and their dry runs.
    /// The history's buffers do not shrink with the memory, so a small node keeps more for the rest.
    package var allTreesBytes: Int {
        max(totalBytes / 2, min(totalBytes / 10 * 7, totalBytes - (128 << 20)))
    }

    /// What a leader queues for one learner. A ZooKeeper follower that has received a state reads
    /// nothing until it has written its own snapshot, so this must be much. Each member may also have
    /// a write of the largest size in progress.
    package func learnerQueueBytes(extraBytes: Int) -> Int {
        max(64 << 20, totalBytes / 16) + 16 * extraBytes
    }

    /// The default for the clients of one port. In a small container, a fixed limit would let them use
    /// all memory, and the kernel would end the node.
    package var portBytes: Int { min(max(totalBytes / 8, 32 << 20), 512 << 20) }

    /// The default number of HTTP connections. Each one can keep some memory that no budget counts,
    /// for example the buffers of TLS. Only this limit bounds the sum.
    package var connections: Int { min(max(totalBytes / (512 << 10), 500), 10_000) }

    /// The parts of `http.memory.max`. A body counts as arriving, and then as a request; events
    /// count as answers too.
    package static func httpBudgets(of bytes: Int) -> (
        bodies: Int, requests: Int, answers: Int, events: Int, renderings: Int
    ) {
        (bytes / 2, bytes / 2, bytes / 2, bytes / 2, bytes / 4)
    }
}

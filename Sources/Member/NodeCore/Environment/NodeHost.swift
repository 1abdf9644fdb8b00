package import Jute
package import Zab
package import ZnodeTree

/// The replica's thread, and the process around it. Called only on this thread.
package protocol NodeHost: AnyObject {
    /// Calls `Core.endBatch` in this turn, after all sockets that are ready were read.
    func endBatchSoon()
    /// Runs work later, and never inside this call.
    func schedule(after delay: Milliseconds, _ work: @escaping () -> Void)
    /// Calls `Core.timerFired` once after this time, instead of at the time before. Nil for never.
    func setTimer(after delay: Milliseconds?)
    /// Runs the jobs that other threads have posted.
    func runPostedJobs()

    func applied(_ result: TxnResult)
    func replacedState(through zxid: Zxid)
    /// Called when all answers of a batch are made.
    func batchEnded()
    /// The node cannot continue. Its process must end at once, even if the disk hangs.
    func fail(_ reason: String)
}

/// A component that shares the replica's thread: the port for ZooKeeper's clients. All methods are
/// called on this thread.
package protocol ReplicaThreadService: AnyObject {
    /// Called right after a transaction is applied, before the next one.
    func applied(_ result: TxnResult)
    /// Called when a leader's whole state has replaced the served state.
    func stateReplaced()
    /// Called when the replica's status has changed, or when the replica has stopped.
    func statusChanged()
    /// Called at the end of each batch. Only here may the service give requests to the replica.
    func submitRequests()
    /// Called after `submitRequests`, when the batch's packets to other members are sent.
    func flush()
    /// Called when the node stops. No other call follows.
    func stop()
}

import Basics
import Jute
import NodeCore
import Replica
import Storage
import Zab
import ZnodeTree

/// The threads and timers of one process, in virtual time.
///
/// `@unchecked Sendable` is correct in this folder, because a simulation runs on a single thread.
final class SimulatedThreads: NodeThreads, NodeHost, @unchecked Sendable {
    private unowned let node: SimulatedNode
    private var environment: NodeSimulation { node.environment }
    private var posted: [NodeThreads.Job] = []
    /// The work that waits for its time. It is kept here, so that it ends with the process.
    private var planned: [Int: () -> Void] = [:]
    private var lastPlan = 0
    private var alarm = 0
    private var queues: [Queue.Name: [() -> Void]] = [:]
    private var isBatchOpen = false

    init(of node: SimulatedNode) { self.node = node }

    func discardWork() { (posted, planned, queues) = ([], [:], [:]) }

    func restart() { node.scheduleExit(.restart) }

    /// Whether a batch has begun since the last call.
    func takeBatch() -> Bool { exchange(&isBatchOpen, with: false) }

    /// Runs work of another thread than the replica's, unless the process ends before.
    func inBackground(after delay: Milliseconds, _ work: @escaping () -> Void) {
        lastPlan += 1
        planned[lastPlan] = work
        environment.after(delay) { [self, lastPlan] in
            if planned.removeValue(forKey: lastPlan)?() != nil { node.finishStep() }
        }
    }

    // MARK: NodeThreads

    var now: Milliseconds { environment.now }
    var wallClock: Duration { .milliseconds(environment.wallClock) }

    func post(_ job: @escaping NodeThreads.Job) {
        posted.append(job)
        if posted.count == 1 { schedule(after: 0) { self.runPostedJobs() } }
    }

    func makeQueue(_ name: QueueName) -> any WorkQueue { Queue(name: .core(name), threads: self) }

    func makeHistoryQueues() -> (writer: any WorkQueue, reader: any WorkQueue) {
        (Queue(name: .historyWriter, threads: self), Queue(name: .historyReader, threads: self))
    }

    private struct Queue: WorkQueue {
        enum Name: Hashable {
            case core(QueueName)
            case historyWriter, historyReader
        }

        let name: Name
        let threads: SimulatedThreads

        func run(after delay: Duration, _ work: @escaping @Sendable () -> Void) {
            guard delay == .zero else {
                return threads.inBackground(after: delay.milliseconds, work)
            }
            threads.queues[name, default: []].append(work)
            guard threads.queues[name]?.count == 1 else { return }
            let environment = threads.environment
            let isLong =
                name == .core(.snapshot) && !environment.haveAllComeBack
                && threads.node.core?.isSavingSnapshot == true
            threads.inBackground(
                after: environment.randomDelay(
                    isLong ? min(1_500, environment.faults.transfer) : 10), drain)
        }

        func runAndWait<Answer>(_ work: () -> Answer) -> Answer {
            for due in threads.queues.removeValue(forKey: name) ?? [] { due() }
            return work()
        }

        func assertIsCurrent() {}
    }

    // MARK: NodeHost

    func endBatchSoon() { isBatchOpen = true }

    func schedule(after delay: Milliseconds, _ work: @escaping () -> Void) {
        lastPlan += 1
        planned[lastPlan] = work
        environment.after(delay) { [self, lastPlan, life = node.life] in
            guard planned[lastPlan] != nil else { return }
            node.deliver(life) { _, _ in self.planned.removeValue(forKey: lastPlan)?() }
        }
    }

    func setTimer(after delay: Milliseconds?) {
        planned[alarm] = nil
        guard let delay else { return }
        schedule(after: delay) { [node] in node.core?.timerFired() }
        alarm = lastPlan
    }

    func runPostedJobs() { node.core?.run(exchange(&posted, with: [])) }

    func fail(_ reason: String) { node.scheduleExit(.failure) }

    // No request waits for changes, and answers are told at the end of the step.
    func applied(_ result: TxnResult) {}
    func replacedState(through zxid: Zxid) {}
    func batchEnded() {}
}

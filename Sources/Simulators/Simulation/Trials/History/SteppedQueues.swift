import History
import Storage

/// The queues of one history. They run a job only when the trial lets them.
///
/// `@unchecked Sendable` is correct in this folder, because a trial runs on a single thread.
final class SteppedQueues: @unchecked Sendable {
    enum Name: CaseIterable { case writer, reader, longReader, urgentReader, feeder }

    /// The virtual time of a trial.
    final class Clock: @unchecked Sendable {
        var now: Duration = .zero
    }

    private struct Job {
        let queue: Name
        let dueAt: Duration
        let work: () -> Void
    }

    private struct Queue: WorkQueue {
        let name: Name
        let all: SteppedQueues

        func run(after delay: Duration, _ work: @escaping @Sendable () -> Void) {
            let job = Job(queue: name, dueAt: all.clock.now + delay, work: work)
            all.jobs.insert(job, at: all.jobs.firstIndex { $0.dueAt > job.dueAt } ?? all.jobs.count)
        }

        func runAndWait<Answer>(_ work: () -> Answer) -> Answer {
            all.runDue(on: name)
            return all.occupy(name, work)
        }

        func assertIsCurrent() { precondition(all.occupied.last == name, "this is another queue") }
    }

    private let clock: Clock
    /// In the order in which they are due.
    private var jobs: [Job] = []
    /// The queues whose jobs are running. The last one has interrupted the others.
    private var occupied: [Name] = []

    init(_ clock: Clock) { self.clock = clock }

    var historyQueues: HistoryQueues {
        HistoryQueues(
            writer: Queue(name: .writer, all: self), reader: Queue(name: .reader, all: self),
            longReader: Queue(name: .longReader, all: self),
            urgentReader: Queue(name: .urgentReader, all: self),
            feeder: Queue(name: .feeder, all: self), clock: { [clock] in clock.now })
    }

    /// Whether the innermost running job is the writer's.
    var isWriting: Bool { occupied == [.writer] }

    /// - Returns: False if no job is due.
    @discardableResult
    func runNext(on name: Name) -> Bool {
        guard let index = jobs.firstIndex(where: { $0.queue == name && $0.dueAt <= clock.now })
        else { return false }
        occupy(name, jobs.remove(at: index).work)
        return true
    }

    /// Runs the jobs that are due now, and none that they add.
    func runDue(on name: Name) {
        for _ in 0..<jobs.count(where: { $0.queue == name && $0.dueAt <= clock.now }) {
            runNext(on: name)
        }
    }

    /// Ends the process. A job refers to its history, which would never be freed.
    func discardJobs() { jobs = [] }

    private func occupy<Answer>(_ name: Name, _ work: () -> Answer) -> Answer {
        precondition(!occupied.contains(name), "a queue waits for itself")
        occupied.append(name)
        defer { occupied.removeLast() }
        return work()
    }
}

/// The result of a job, for the trial that has run the job.
final class JobResult<Value>: @unchecked Sendable {
    var value: Value?
}

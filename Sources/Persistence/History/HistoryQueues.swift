package import Storage

/// The queues and the clock of a history, real or simulated.
///
/// Each queue runs one read at a time, because a read may need a whole file in memory.
package struct HistoryQueues: Sendable {
    /// Only this queue changes the files.
    let writer: any WorkQueue
    /// Runs short reads, and the beginning of long ones.
    let reader: any WorkQueue
    let longReader: any WorkQueue
    /// Runs long reads that administrators have requested, for example for a rollback.
    let urgentReader: any WorkQueue
    /// Like `reader`, but for event streams, so that they do not wait for reads of earlier states.
    let feeder: any WorkQueue
    /// The time since some moment. It never goes back.
    let clock: @Sendable () -> Duration

    package init(
        writer: any WorkQueue, reader: any WorkQueue, longReader: any WorkQueue,
        urgentReader: any WorkQueue, feeder: any WorkQueue,
        clock: @escaping @Sendable () -> Duration
    ) {
        self.writer = writer
        self.reader = reader
        self.longReader = longReader
        self.urgentReader = urgentReader
        self.feeder = feeder
        self.clock = clock
    }
}

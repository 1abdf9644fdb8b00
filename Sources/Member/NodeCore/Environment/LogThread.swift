package import Jute
package import Storage

/// The log thread, real or simulated. `LogWriter` describes the methods.
package protocol LogThread: AnyObject, Sendable {
    var failure: StorageError? { get }
    var counters: LogCounters { get }
    func append(_ records: [Proposal], generation: Generation)
    func writeInline(_ records: [Proposal], generation: Generation) -> Bool
    func setCommitted(_ zxid: Zxid)
    func perform(
        _ work: @escaping LogWriter.Work,
        then: @escaping @Sendable (Result<Void, StorageError>) -> Void)
    func performAndWait(_ work: @escaping LogWriter.Work) throws(StorageError)
    func drain(late: @escaping @Sendable () -> Void) throws(StorageError) -> Bool
    func stop()
}

extension LogWriter: LogThread {}

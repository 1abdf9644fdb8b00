package import Dispatch
package import History
import PeerTransport
import Storage

extension DispatchQueue: WorkQueue {
    package func run(after delay: Duration, _ work: @escaping @Sendable () -> Void) {
        if delay == .zero { return async(execute: work) }
        SharedTimer.run(after: delay) { self.async(execute: work) }
    }

    package func runAndWait<Answer>(_ work: () -> Answer) -> Answer { sync(execute: work) }

    package func assertIsCurrent() {
        #if DEBUG
            dispatchPrecondition(condition: .onQueue(self))
        #endif
    }
}

extension HistoryQueues {
    /// Real queues, and the real clock.
    package static func real() -> HistoryQueues {
        HistoryQueues(
            writer: DispatchQueue(label: "aviary.history", qos: .utility),
            reader: DispatchQueue(label: "aviary.history.read", qos: .userInitiated),
            longReader: DispatchQueue(label: "aviary.history.read.long", qos: .utility),
            urgentReader: DispatchQueue(label: "aviary.history.read.urgent", qos: .userInitiated),
            feeder: DispatchQueue(label: "aviary.history.feed", qos: .userInitiated),
            clock: { .milliseconds(monotonicMillis()) })
    }
}

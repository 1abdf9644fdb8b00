import Dispatch
import Glibc

// `@unchecked Sendable` is correct, because only `init` and `deinit` use the sources.
/// Lets a task wait for signals.
package final class Signals: @unchecked Sendable {
    private let sources: [any DispatchSourceSignal]
    private let arrivals: AsyncStream<Int32>

    package convenience init(_ numbers: Int32...) { self.init(numbers) }

    /// From now on, these signals do not end the process.
    init(_ numbers: [Int32]) {
        let (arrivals, continuation) = AsyncStream.makeStream(of: Int32.self)
        self.arrivals = arrivals
        let queue = DispatchQueue(label: "aviary.signals")
        sources = numbers.map { number in
            // On Linux, Dispatch sets its own signal handler here, which child processes do not
            // inherit. Do not set another handler or SIG_IGN, because this would replace Dispatch's
            // handler.
            let source = DispatchSource.makeSignalSource(signal: number, queue: queue)
            source.setEventHandler { continuation.yield(number) }
            // Dispatch sets its handler on another thread. Wait until the handler is set, because
            // without it, a signal would end the process.
            let registered = DispatchSemaphore(value: 0)
            source.setRegistrationHandler { registered.signal() }
            source.activate()
            registered.wait()
            return source
        }
    }

    deinit {
        for source in sources { source.cancel() }
    }

    /// Waits for the next signal.
    ///
    /// - Returns: False if the task is cancelled first.
    @discardableResult
    package func wait() async -> Bool {
        await next() != nil
    }

    /// Like `wait`, but returns the number of the signal.
    func next() async -> Int32? {
        await arrivals.first { _ in true }
    }
}

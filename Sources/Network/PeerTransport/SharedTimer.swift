import NIOCore
import NIOPosix

/// The one timer of a node's periodic work. A pause of whole periods ends on the nearest tick, so
/// that all such work shares its wake-ups. Each timer of Dispatch or `Task.sleep` would wake
/// several threads.
package enum SharedTimer {
    package static let period: Duration = .milliseconds(250)

    /// The thread of the timer. Work on it must not block.
    static let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()

    /// When a pause ends, in nanoseconds of the clock of `now`.
    package static func end(of pause: Duration, after now: UInt64) -> UInt64 {
        // A setting can be longer than the clock can count.
        let length = UInt64(TimeAmount(min(max(pause, .zero), .seconds(1 << 30))).nanoseconds)
        let periodNanoseconds = UInt64(TimeAmount(period).nanoseconds)
        return length.isMultiple(of: periodNanoseconds)
            ? (now + length + periodNanoseconds / 2) / periodNanoseconds * periodNanoseconds
            : now + length
    }

    /// Calls `work` on the timer's thread.
    package static func run(after pause: Duration, _ work: @escaping @Sendable () -> Void) {
        _ = schedule(pause, work)
    }

    /// - Returns: False if the task was cancelled.
    package static func sleep(for pause: Duration) async -> Bool {
        let timer = schedule(pause) {}
        await withTaskCancellationHandler {
            await withCheckedContinuation { sleeper in
                timer.futureResult.whenComplete { _ in sleeper.resume() }
            }
        } onCancel: {
            timer.cancel()
        }
        return !Task.isCancelled
    }

    private static func schedule(_ pause: Duration, _ work: @escaping @Sendable () -> Void)
        -> Scheduled<Void>
    {
        let end = end(of: pause, after: NIODeadline.now().uptimeNanoseconds)
        return loop.scheduleTask(deadline: .uptimeNanoseconds(end), work)
    }
}

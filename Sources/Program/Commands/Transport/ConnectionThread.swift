import NIOCore
import NIOPosix

/// The thread of all connections. A task that prefers it sends its requests without waking another one.
package final class ConnectionThread: TaskExecutor {
    package static let shared: ConnectionThread = ConnectionThread()

    let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        loop.execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}

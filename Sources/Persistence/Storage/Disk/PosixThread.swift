private import Glibc

/// Lets a thread sleep until another thread wakes it or a timeout expires.
///
/// If `unpark` is called first, the next `park` returns immediately.
final class ThreadParker: @unchecked Sendable {
    // Sendable because `isAwake` is only used while `mutex` is locked, and the pointers stay valid
    // until `deinit`.
    private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
    private let condition = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
    private var isAwake = false

    init() {
        var attributes = pthread_condattr_t()
        pthread_condattr_init(&attributes)
        pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
        pthread_mutex_init(mutex, nil)
        pthread_cond_init(condition, &attributes)
        pthread_condattr_destroy(&attributes)
    }

    deinit {
        pthread_cond_destroy(condition)
        pthread_mutex_destroy(mutex)
        condition.deallocate()
        mutex.deallocate()
    }

    /// - Parameter milliseconds: The timeout; nil to wait without a timeout.
    /// - Returns: False if the timeout has expired.
    func park(milliseconds: Int?) -> Bool {
        pthread_mutex_lock(mutex)
        defer { pthread_mutex_unlock(mutex) }
        defer { isAwake = false }
        guard let milliseconds else {
            while !isAwake { pthread_cond_wait(condition, mutex) }
            return true
        }
        var deadline = timespec()
        clock_gettime(CLOCK_MONOTONIC, &deadline)
        let nanoseconds = deadline.tv_nsec + milliseconds % 1000 * 1_000_000
        deadline.tv_sec += milliseconds / 1000 + nanoseconds / 1_000_000_000
        deadline.tv_nsec = nanoseconds % 1_000_000_000
        while !isAwake {
            if pthread_cond_timedwait(condition, mutex, &deadline) == ETIMEDOUT { return isAwake }
        }
        return true
    }

    func unpark() {
        pthread_mutex_lock(mutex)
        isAwake = true
        pthread_mutex_unlock(mutex)
        pthread_cond_signal(condition)
    }
}

/// A separate thread, for calls that block.
struct PosixThread: Sendable {
    private let handle: pthread_t

    private final class Start: Sendable {
        let body: @Sendable () -> Void

        init(_ body: @escaping @Sendable () -> Void) {
            self.body = body
        }
    }

    init(_ body: @escaping @Sendable () -> Void) {
        let start = Unmanaged.passRetained(Start(body))
        var handle = pthread_t()
        let result = pthread_create(
            &handle, nil,
            { argument in
                guard let argument else { return nil }
                // Releases the object that `passRetained` has retained.
                Unmanaged<Start>.fromOpaque(argument).takeRetainedValue().body()
                return nil
            }, start.toOpaque())
        precondition(result == 0, "cannot create a thread: error \(result)")
        self.handle = handle
    }

    /// Waits until the thread ends. Must be called exactly once.
    func join() {
        pthread_join(handle, nil)
    }

    var isCurrent: Bool { pthread_equal(handle, pthread_self()) != 0 }
}

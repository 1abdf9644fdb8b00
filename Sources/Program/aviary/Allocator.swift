private import CJemalloc
import Foundation
import Logging

/// The memory allocator of this process.
enum Allocator {
    /// The version of jemalloc; "none" if the process uses another allocator.
    static var version: String { CJemallocVersion().map { String(cString: $0) } ?? "none" }

    /// The unused memory between small allocations, which cannot be returned to the system.
    static var fragmentedBytes: Int { CJemallocFragmentedBytes() }

    /// Makes jemalloc return unused memory to the system after one second.
    ///
    /// Does nothing if MALLOC_CONF is set, because the operator has then configured the allocator.
    ///
    /// - Parameter logger: Gets a warning if jemalloc cannot be configured.
    static func returnUnusedMemory(_ logger: Logger) {
        guard ProcessInfo.processInfo.environment["MALLOC_CONF"] == nil else { return }
        let code = CJemallocReturnUnusedMemory()
        if code != 0 {
            let reason = String(cString: strerror(code))
            logger.warning("unused memory is returned to the system late: \(reason)")
        }
    }
}

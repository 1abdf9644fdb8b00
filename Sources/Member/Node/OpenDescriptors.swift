internal import Glibc

/// How many file descriptors this process has open, and how many it may have. Nil without `/proc`.
package func openDescriptors() -> (count: Int, limit: Int)? {
    var limit = rlimit()
    guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0,
        let folder = opendir("/proc/self/fd")
    else { return nil }
    defer { closedir(folder) }
    // The list also has `.`, `..` and the descriptor of the folder itself.
    var count = -3
    while readdir(folder) != nil { count += 1 }
    return (count, Int(clamping: limit.rlim_cur))
}

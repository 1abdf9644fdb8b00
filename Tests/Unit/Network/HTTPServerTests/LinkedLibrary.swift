import Glibc

/// The libmicrohttpd that this process has loaded.
enum LinkedLibrary {
    /// Whether the library answers its own refusals with HTML, because it calls its own
    /// `MHD_queue_response` directly. Ubuntu links it so, with `-Bsymbolic-functions`.
    ///
    /// This reads the library's file. A trial request would take a broken hook for such a library.
    static let sendsOwnPages =
        system(
            """
            file=$(grep -m1 -o '/.*libmicrohttpd.so.*' /proc/\(getpid())/maps) \
            && calls=$(readelf --wide --relocs "$file") \
            && ! echo "$calls" | grep -qw MHD_queue_response
            """) == 0

    /// Whether an answer is such a page, from a library that cannot be kept from sending it.
    static func isOwnPage(_ answer: String) -> Bool {
        sendsOwnPages && answer.contains("<html>")
    }
}

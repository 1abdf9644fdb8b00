package import Jute

// Long work must not run on an HTTP thread, because this thread also serves other connections. Long
// work must not run on the replica's thread either: if that thread is busy for a long time, the
// other members consider the node dead. So this code checks how much data a request needs. If the
// amount is large, the work runs on a separate queue, where it delays only other long work.
package enum InlineWork {
    /// The largest number of znodes that a request can read on an HTTP thread or on the replica's
    /// thread.
    package static let znodes = 500
    /// The largest number of bytes that a request can read, write or parse on an HTTP thread or on
    /// the replica's thread.
    package static let bytes = 64 * 1024

    /// How long it takes to check an ACL, as a number of bytes for `bytes`.
    package static func cost(toCheck acl: [ACL]) -> Int { 128 * max(0, acl.count - 1) }

    /// The longest query of a URL, in bytes, that is parsed on an HTTP thread.
    package static let queryBytes = 1024
}

package import APITypes
import Access
package import Jute

extension SystemPath {
    /// Like `checkWritable`, and refuses changes of quotas unless the client is an administrator.
    /// Otherwise a client could lift its own quota, or stop the writes of other clients.
    package static func checkWritable(_ path: ZnodePath, by call: Call) throws(Problem) {
        try checkWritable(path)
        if path.isAtOrBelow(quota) { try call.credentials.require(.admin) }
    }
}

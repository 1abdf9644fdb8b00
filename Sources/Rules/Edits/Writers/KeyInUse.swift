package import APITypes
import History
package import JSON
import Jute

/// A key whose last write a deployment, a rollback or an import would take back.
package struct KeyInUse: JSONWritable, Sendable {
    /// The folder stands for its sequential children.
    let path: ZnodePath
    let writer: Writer
    /// These are nil as far as the history lacks them, or the client may not see them.
    var zxid: Zxid?
    var time: Int64?
    var author: String?
    var message: String?

    static let maxCount: Int = 100

    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("path", path)
            json.member("by", writer.rawValue)
            json.member("zxid", ifPresent: zxid)
            json.member("time", ifPresent: time)
            json.member("author", ifPresent: author)
            json.member("message", ifPresent: message)
        }
    }
}

extension [KeyInUse] {
    package func requireEmpty() throws(Problem) {
        guard let first else { return }
        throw Problem(.inUse, path: first.path, members: ["paths": map(\.path), "inUse": self])
    }
}

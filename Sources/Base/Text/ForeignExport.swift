/// An export of one of ZooKeeper's tools. Aviary reads none of them, but tells their users what to do.
package enum ForeignExport: CaseIterable, Sendable {
    /// `{"/shop/pool": {"content": "MjA=", "acls": []}}`. Source: `JSONProxy` in its copy_util.py.
    case zkShell
    /// `[{"h": {"acl": [], "path": "/shop", "data": "MjA="}, "t": []}]`, usually compressed with gzip.
    /// Source: its JsonCofree.scala and JsonZNodeExport.scala.
    case zooNavigator

    /// How much of a file's beginning is examined.
    package static let headBytes: Int = 4_096

    /// Recognizes an export by its beginning, which must not be compressed.
    package init?(head: some Sequence<UInt8>) {
        let text = String(decoding: head.prefix(Self.headBytes).filter { $0 > 0x20 }, as: UTF8.self)
        let zkShell =
            #/\{"/(?:[^"\\]|\\.)*":\{(?:"acls":\[|"content":(?:null|"[A-Za-z0-9+/=]*"),"acls":|"content":"[A-Za-z0-9+/=]+$)/#
        if text.prefixMatch(of: zkShell) != nil {
            self = .zkShell
        } else if text.prefixMatch(of: #/\[\{"h":\{"(?:acl|path|data)":/#) != nil {
            self = .zooNavigator
        } else {
            return nil
        }
    }

    package var advice: String {
        let (tool, command) =
            switch self {
            case .zkShell: ("zk-shell", "cp")
            case .zooNavigator: ("ZooNavigator", "import")
            }
        return """
            This looks like an export of \(tool), which Aviary cannot read. Connect \(tool) to a node's \
            client port (the setting clientPort), and load the file with its \(command) command.
            """
    }
}

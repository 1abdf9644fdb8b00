import APITypes
import Node
import NodeCore
import Replica

/// The header `Aviary-Message`.
enum WriteMessage: Sendable {
    case kept(String)
    /// A ZooKeeper member would not keep the message.
    case dropped

    static let warning: StaticString =
        "The message is not stored, because some member is not known to run Aviary."

    init?(_ header: ArraySlice<UInt8>, at node: any NodeInterface) {
        guard let text = Self.text(of: header) else { return nil }
        let others = node.status.otherMembers
        let isKnownToAll = node.served.read { tree in
            others.allSatisfy { tree.hasRecord(ofMember: $0) }
        }
        self = isKnownToAll ? .kept(text) : .dropped
    }

    /// The first line, in at most 256 bytes. No message is refused, because a long commit message should
    /// not stop a deployment.
    static func text(of header: ArraySlice<UInt8>) -> String? {
        let decoded = PercentEncoding.decode(header, plusIsSpace: false).flatMap {
            String(validating: $0, as: UTF8.self)
        }
        let whole = decoded ?? String(decoding: header, as: UTF8.self)
        guard let line = whole.split(maxSplits: 1, whereSeparator: \.isNewline).first else {
            return nil
        }
        if line.utf8.count <= 256 { return String(line) }
        var start = String.UnicodeScalarView(line.unicodeScalars.prefix(253))
        while String(start).utf8.count > 253 { start.removeLast() }
        return String(start) + "…"
    }
}

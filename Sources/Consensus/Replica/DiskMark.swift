import JSON
package import Jute
package import ZnodeTree

/// A transaction that a member had on its disk a short time ago. It is a part of the member's
/// record, so the others recognize an earlier disk of this member.
///
/// - Source: docs/internals/zab.md, "Integrity".
package enum DiskMark {
    /// The record of a member with this announcement, which is a JSON object.
    package static func record(_ mark: Zxid, announcement: [UInt8]) -> [UInt8] {
        let separator = announcement.count > 2 ? "," : ""
        let members = announcement.dropFirst().dropLast()
        return Array(#"{"disk":"\#(mark)"\#(separator)"#.utf8) + members + [UInt8(ascii: "}")]
    }

    package static func all(in tree: DataTree) -> [PeerID: Zxid] {
        guard let folder = tree.find(SystemPath.members) else { return [:] }
        var marks: [PeerID: Zxid] = [:]
        for (name, znode) in tree.namedChildren(of: folder) {
            // A record that cannot be read has no mark, like those in old data and backups.
            guard let id = PeerID(String(decoding: name, as: UTF8.self)),
                let record = try? JSONParser.parse(tree.data(of: znode) ?? [])
            else { continue }
            marks[id] = record["disk"]?.text.flatMap { Zxid(parsing: $0) }
        }
        return marks
    }
}

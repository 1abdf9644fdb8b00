import JSON
import Jute
import ZnodeTree

extension DataTree {
    /// The note in a znode's value; nil if the value is empty or ordinary.
    func note(of znode: ZnodeID) -> DocumentNote? {
        withData(of: znode) {
            $0.flatMap { DocumentNote.mayBe($0) ? DocumentNote(Array($0)) : nil }
        }
    }
}

/// Which znode of a folder stands for which member of its JSON object. Most have the member's own name.
struct FolderNames {
    private let path: ZnodePath
    private let tree: DataTree
    /// The escaped znodes by their members' names, and the reverse.
    private var znodes: [[UInt8]: [UInt8]] = [:]
    private var members: [[UInt8]: [UInt8]] = [:]

    init(of path: ZnodePath, _ note: DocumentNote, in tree: DataTree) {
        (self.path, self.tree) = (path, tree)
        let escaped = note.names.filter { note[$0].isEscaped && exists($0) }
        // A znode whose member would be there twice keeps its own name. Shorter names are decided first.
        for znode in escaped.sorted(by: { $0.count < $1.count }) {
            let padding = znode.reversed().prefix { $0 == Self.percent }.count
            guard let member = PercentEncoding.decode(znode.dropLast(padding), plusIsSpace: false),
                member.withUnsafeBufferPointer(isValidUTF8), znodes[member] == nil,
                members[member] != nil || !exists(member)
            else { continue }
            (znodes[member], members[znode]) = (znode, member)
        }
    }

    private static let percent: UInt8 = UInt8(ascii: "%")

    private func exists(_ name: [UInt8]) -> Bool {
        ZnodePath.isValidName(name) && tree.find(path.appending(name)) != nil
    }

    func member(for znode: [UInt8]) -> [UInt8] { members[znode] ?? znode }

    func hasEscaped(_ member: [UInt8]) -> Bool { znodes[member] != nil }

    /// The znode of a member. A new one gets a name that no znode and no member of `object` has.
    mutating func znode(for member: [UInt8], of object: Document) -> [UInt8] {
        if let known = znodes[member] { return known }
        if ZnodePath.isValidName(member), members[member] == nil { return member }
        var name = Self.escaped(member)
        while name.isEmpty || exists(name) || members[name] != nil || object.has(name) {
            name.append(Self.percent)
        }
        (znodes[member], members[name]) = (name, member)
        return name
    }

    private static func escaped(_ member: [UInt8]) -> [UInt8] {
        let isDots = member.allSatisfy { $0 == UInt8(ascii: ".") }
        return String(decoding: member, as: UTF8.self).unicodeScalars.flatMap { scalar -> [UInt8] in
            let isPlain =
                scalar == "." ? !isDots : scalar != "%" && ZnodePath.isValidName(scalar.utf8)
            return isPlain
                ? Array(scalar.utf8)
                : scalar.utf8.flatMap {
                    Array("%\(hexadecimal(UInt64($0), digits: 2).uppercased())".utf8)
                }
        }
    }
}

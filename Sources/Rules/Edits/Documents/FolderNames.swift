import JSON
import Jute
import ZnodeTree

extension DataTree {
    /// The note in a znode's value; nil if the value is empty or ordinary.
    func note(of znode: ZnodeID) -> DocumentNote? {
        withData(of: znode) {
            $0.flatMap { DocumentNote.mayBeNote($0) ? DocumentNote(Array($0)) : nil }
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
    /// Whether the creation or deletion of a child could give a member another znode, without a change
    /// of the note.
    private(set) var dependsOnAllNames: Bool = false

    /// With `wanted`, the result may know only these members, which is quick in a large folder.
    init(of path: ZnodePath, _ note: DocumentNote, in tree: DataTree, wanted: [[UInt8]]? = nil) {
        self.path = path
        self.tree = tree
        // A member with the name of an escaped znode depends on further members.
        let areFew = wanted.map { $0.count <= 8 && !$0.contains { note[$0].isEscaped } } ?? false
        let noted = note.escapedNames(of: areFew ? wanted : nil)
        // A znode whose member would be there twice keeps its own name. Shorter names are decided first.
        for znode in noted.filter(exists).sorted(by: { $0.count < $1.count }) {
            guard let member = EscapedName.key(of: znode), znodes[member] == nil,
                members[member] != nil || !exists(member)
            else { continue }
            (znodes[member], members[znode]) = (znode, member)
        }
        dependsOnAllNames =
            members.count < noted.count || znodes.keys.contains { ZnodePath.isValidName($0) }
    }

    private func exists(_ name: [UInt8]) -> Bool {
        ZnodePath.isValidName(name) && tree.find(path.appending(name)) != nil
    }

    func memberName(for znode: [UInt8]) -> [UInt8] { members[znode] ?? znode }

    func hasEscaped(_ member: [UInt8]) -> Bool { znodes[member] != nil }

    /// The znode of a member. A new one gets a name that no znode and no member of `object` has.
    mutating func znodeName(for member: [UInt8], of object: Document) -> [UInt8] {
        if let known = znodes[member] { return known }
        if ZnodePath.isValidName(member), members[member] == nil { return member }
        var name = EscapedName.name(of: member)
        while name.isEmpty || exists(name) || members[name] != nil || object.has(name) {
            name.append(EscapedName.percent)
        }
        (znodes[member], members[name]) = (name, member)
        return name
    }
}

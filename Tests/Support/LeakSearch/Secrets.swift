import Jute

/// A value that no other one equals, such as `mark-17;`.
typealias Mark = Int

extension Mark {
    var text: String { "mark-\(self);" }

    static func all(in bytes: [UInt8]) -> Set<Mark> {
        let start = Array("mark-".utf8)
        var marks: Set<Mark> = []
        for index in bytes.indices
        where bytes[index] == start[0] && bytes[index...].starts(with: start) {
            let digits = bytes[(index + start.count)...].prefix { (48...57).contains($0) }
            marks.insert(digits.reduce(0) { 10 * $0 + Int($1) - 48 })
        }
        return marks
    }
}

/// Which marks are secret from one watcher. It knows no operation: it looks at the znodes after each
/// transaction.
struct Secrets {
    struct Znode {
        var mark: Mark?
        var acl: [ACL]
    }

    let watcher: Client
    /// Every znode that held such a mark has refused the watcher at some moment.
    private(set) var marks: Set<Mark> = []
    /// Those that were opened by name, or copied while they were open.
    private var released: Set<Mark> = []
    /// Where the watcher could once read a mark.
    private var openPaths: [Mark: Set<String>] = [:]

    init(from watcher: Client) { self.watcher = watcher }

    mutating func add(_ mark: Mark) { marks.insert(mark) }

    mutating func release(_ opened: Set<Mark>) {
        marks.subtract(opened)
        released.formUnion(opened)
    }

    func readable(in znodes: [String: Znode]) -> Set<Mark> {
        Set(znodes.compactMap { watcher.mayRead($0, $1.acl) ? $1.mark : nil })
    }

    /// - Returns: The secrets that the watcher can read in this state.
    mutating func review(_ znodes: [String: Znode], isMove: Bool) -> Set<Mark> {
        for (path, znode) in znodes {
            guard let mark = znode.mark, !marks.contains(mark) else { continue }
            let isCopy = openPaths[mark]?.contains(path) == false
            if watcher.mayRead(path, znode.acl) { openPaths[mark, default: []].insert(path) }
            // A move into a protected folder is no copy. Its mark becomes a secret.
            let isHidden = !(watcher == .team ? watcher : .owner).mayRead(path, znode.acl)
            if isCopy, !(isMove && isHidden) { released.insert(mark) }
        }
        let open = readable(in: znodes)
        marks.formUnion(
            Set(znodes.values.compactMap(\.mark)).subtracting(open).subtracting(released))
        return marks.intersection(open)
    }
}

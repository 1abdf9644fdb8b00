/// The names of the entries in the queue of a lock or election. An entry is the znode
/// `<uuid>__lock__<10 digits>`, or `__rlock__` for a shared lock, or one of Curator's:
/// `_c_<uuid>-lock-<10 digits>` and the like.
///
/// - Source: kazoo 2.11.0, `kazoo.recipe.lock`; Curator's `InterProcessMutex`, `LeaderLatch` and
///   `InterProcessReadWriteLock`.
package enum EntryName {
    /// Requests over HTTP wait for entries of all kinds. A library orders only those of its own kind.
    package enum Kind: String, Sendable {
        case kazoo = "kazoo's names"
        case mutex = "Curator's mutex"
        case latch = "Curator's latch"
        case readWrite = "Curator's read-write lock"
    }

    private static let marks: [(text: [UInt8], kind: Kind, isShared: Bool)] = [
        (Array("__lock__".utf8), .kazoo, false), (Array("__rlock__".utf8), .kazoo, true),
        (Array("-lock-".utf8), .mutex, false), (Array("-latch-".utf8), .latch, false),
        (Array("-__WRIT__".utf8), .readWrite, false), (Array("-__READ__".utf8), .readWrite, true),
    ]

    /// A znode with a longer name is no entry, because each waiting request keeps a copy of a name.
    /// The names of kazoo and of the gateway have about 50 bytes.
    private static let maxLength = 256

    /// The name of a new entry, without its number.
    ///
    /// - Parameters:
    ///   - kind: Its kind, which must have this mode.
    ///   - isShared: Its mode.
    ///   - id: 32 random hex digits.
    /// - Returns: The name.
    package static func prefix(_ kind: Kind, isShared: Bool, id: [UInt8]) -> [UInt8] {
        guard let mark = marks.first(where: { ($0.kind, $0.isShared) == (kind, isShared) }) else {
            preconditionFailure("\(kind) has no such entries")
        }
        if kind == .kazoo { return id + mark.text }
        let groups = [id[..<8], id[8..<12], id[12..<16], id[16..<20], id[20...]]
        return Array("_c_".utf8) + groups.joined(separator: "-".utf8) + mark.text
    }

    /// Whether a name belongs to an entry for a shared lock; nil if it belongs to no entry.
    package static func isShared(_ name: ArraySlice<UInt8>) -> Bool? {
        name.withUnsafeBytes { isShared($0) }
    }

    /// Whether a name belongs to an entry for a shared lock; nil if it belongs to no entry. Does
    /// not copy the name. This saves time, because a request for a lock checks the names of all
    /// entries in the queue.
    package static func isShared(_ name: UnsafeRawBufferPointer) -> Bool? { parse(name)?.isShared }

    /// Nil if the name belongs to no entry.
    package static func parse(_ name: UnsafeRawBufferPointer) -> (kind: Kind, isShared: Bool)? {
        let digits = name.suffix(10)
        guard digits.count == 10, name.count <= maxLength,
            digits.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) })
        else { return nil }
        // ZooKeeper's sequence number is negative after an overflow.
        let isSigned = name.dropLast(10).last == UInt8(ascii: "-")
        for length in 10...(isSigned ? 11 : 10) {
            let rest = name.dropLast(length)
            for (text, kind, isShared) in marks where rest.suffix(text.count).elementsEqual(text) {
                return kind == .kazoo || name.starts(with: "_c_".utf8) ? (kind, isShared) : nil
            }
        }
        return nil
    }
}

extension Operation {
    /// Whether this operation creates or changes the znode of an entry.
    package var writesEntry: Bool {
        switch self {
        case .create(let create):
            // ZooKeeper adds ten digits to the name of a sequential znode.
            let name = create.path.name
            return EntryName.isShared(create.mode.isSequential ? name + "0000000000".utf8 : name)
                != nil
        case .setData(let path, _, _), .setACL(let path, _, _):
            return EntryName.isShared(path.name) != nil
        case .delete, .check, .multi, .createSession, .closeSession, .deleteContainer, .reconfig,
            .handOver:
            return false
        }
    }
}

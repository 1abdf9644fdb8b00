import Jute

/// The names of the entries in the queue of a lock or election. An entry is the znode
/// `<uuid>__lock__<10 digits>`, or `__rlock__` for a shared lock.
///
/// - Source: kazoo 2.11.0, `kazoo.recipe.lock`.
package enum EntryName {
    /// A znode with a longer name is no entry, because each waiting request keeps a copy of a name.
    /// The names of kazoo and of the gateway have about 50 bytes.
    private static let longest = 256

    /// The text before the digits.
    package static func mark(isShared: Bool) -> String { isShared ? "__rlock__" : "__lock__" }

    /// Whether a name belongs to an entry for a shared lock; nil if it belongs to no entry.
    package static func isShared(_ name: ArraySlice<UInt8>) -> Bool? {
        name.withUnsafeBytes { isShared($0) }
    }

    /// Whether a name belongs to an entry for a shared lock; nil if it belongs to no entry. Does
    /// not copy the name. This saves time, because a request for a lock checks the names of all
    /// entries in the queue.
    package static func isShared(_ name: UnsafeRawBufferPointer) -> Bool? {
        let digits = name.suffix(10)
        guard digits.count == 10, name.count <= longest,
            digits.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) })
        else { return nil }
        var rest = name.dropLast(10)
        // ZooKeeper's sequence number is negative after an overflow.
        if rest.last == UInt8(ascii: "-") { rest.removeLast() }
        if rest.suffix(9).elementsEqual(mark(isShared: true).utf8) { return true }
        return rest.suffix(8).elementsEqual(mark(isShared: false).utf8) ? false : nil
    }
}

extension Operation {
    /// Whether this operation creates or changes the znode of an entry.
    var writesEntry: Bool {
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

import Jute
import Storage
import ZnodeTree

extension HistoricTransaction {
    /// Appends the records of the transaction, and calls `afterPart` after each.
    ///
    /// The history of a transaction may be much larger than the transaction, because it includes
    /// deleted data and the ACLs of all changed znodes. So it may need several records. Each record
    /// has some of the changes. It also has a count: how many changes are in this record and the
    /// later records together.
    func append(
        to records: inout JuteWriter, afterPart: (inout JuteWriter) throws(StorageError) -> Void
    ) throws(StorageError) {
        var lists = ACLEncoder()
        var written = 0
        while written < changes.count {
            HistoryRecord.append(to: &records) { payload in
                let end = payload.bytes.count + HistoryRecord.partBytes
                payload.write(sizeBytes: 33) { fields in
                    fields.put(
                        bigEndian: (author == nil ? HistoryRecord.Tag.part : .authoredPart).rawValue
                    )
                    fields.put(bigEndian: zxid.rawValue)
                    fields.put(bigEndian: time)
                    fields.put(bigEndian: session.rawValue)
                    fields.put(bigEndian: storedOperation)
                    // The number of changes fits into an Int32, because a transaction has at most
                    // 32 MiB.
                    fields.put(bigEndian: Int32(changes.count - written))
                }
                if let author { payload.write(string: author) }
                while written < changes.count, payload.bytes.count < end {
                    changes.write(at: written, to: &payload, &lists)
                    written += 1
                }
            }
            try afterPart(&records)
        }
    }
}

/// Reads the parts of transactions in their order.
struct HistoryPartReader {
    private var zxid = Zxid.zero
    /// How many changes of the last transaction follow in further parts.
    private(set) var remaining = 0
    private var lists = ACLDecoder()
    /// Changes that do not concern this subject are skipped, which is much faster than decoding them.
    var subject: HistoryFilter?

    /// Reads the next part.
    ///
    /// - Parameters:
    ///   - tag: The tag of the payload; not a mark.
    ///   - reader: The payload after the tag.
    /// - Returns: The transaction, with only the changes in this part.
    /// - Throws: An error if this is not the next part.
    mutating func read(
        _ tag: HistoryRecord.Tag, _ reader: inout JuteReader
    ) throws(JuteError) -> HistoricTransaction {
        var part = HistoricTransaction(
            zxid: try reader.readZxid(), time: try reader.readLong(),
            session: try reader.readSessionID(),
            operation: .multi, changes: [])
        part.storedOperation = try reader.readInt()
        let left = Int(try reader.readInt())
        if tag == .authoredPart { part.author = try reader.readString() }
        if remaining > 0 {
            guard tag != .transactionWithCopies, part.zxid == zxid, left == remaining else {
                throw .badValue
            }
        } else {
            lists = ACLDecoder(areCopies: tag == .transactionWithCopies)
        }
        var count = 0
        while reader.remaining > 0 {
            if let change = try Change(from: &reader, &lists, concerning: subject) {
                part.changes.append(change)
            }
            count += 1
        }
        guard count > 0, count <= left, count == left || tag != .transactionWithCopies
        else { throw .badValue }
        zxid = part.zxid
        remaining = left - count
        return part
    }
}

// MARK: - ACLs

/// Gives a number to each ACL in a transaction's records, so that each ACL is written only once. An
/// ACL may take 1 MB, and thousands of znodes may share it.
private struct ACLEncoder {
    private var numbers: ACLNumbers = ACLNumbers()

    /// Writes the ACL's number. If the ACL is new, writes the ACL too.
    mutating func write(_ acl: [ACL], to writer: inout JuteWriter) {
        if numbers.isFirst(acl) { return writer.write(int: 1) }
        if acl.isOpen { return writer.write(int: 0) }
        let (number, isNew) = numbers.add(acl)
        writer.write(int: number)
        if isNew { writer.write(acl: acl) }
    }
}

private struct ACLDecoder {
    var areCopies = false
    var lists = [ACL.open]

    /// Reads the ACL that a znode has after the change.
    mutating func next(_ reader: inout JuteReader) throws(JuteError) -> [ACL] {
        if areCopies { return try reader.readBool() ? ACL.open : try reader.readACL() }
        return try readNumberedACL(&reader)
    }

    /// Reads the ACL that the change has replaced.
    mutating func nextReplaced(_ reader: inout JuteReader) throws(JuteError) -> [ACL] {
        areCopies ? try reader.readACL() : try readNumberedACL(&reader)
    }

    private mutating func readNumberedACL(_ reader: inout JuteReader) throws(JuteError) -> [ACL] {
        let number = Int(try reader.readInt())
        guard number >= 0, number <= lists.count else { throw .badValue }
        if number == lists.count { lists.append(try reader.readACL()) }
        return lists[number]
    }
}

// MARK: - Changes

extension Change {
    /// Nil if the change does not concern `subject`.
    fileprivate init?(
        from reader: inout JuteReader, _ lists: inout ACLDecoder, concerning subject: HistoryFilter?
    ) throws(JuteError) {
        guard let kind = Kind(rawValue: try reader.readByte()) else { throw .badValue }
        let position = try reader.readInt()
        let path = try reader.readPath()
        guard subject?.matches(path, changesParent: kind.changesParent) != false else {
            try Change.skipRest(of: kind, in: &reader, &lists)
            return nil
        }
        let znode = try ZnodeAttributes(from: &reader, &lists)
        let data = try reader.readBuffer()
        let parent = try reader.readBool() ? try ZnodeAttributes(from: &reader, &lists) : nil
        self.init(
            kind: kind, path: path, position: position, znode: znode, data: data,
            parent: parent)
        if replacesStat { replaced.stat = try Stat(from: &reader) }
        if replacesData { replaced.data = try reader.readBuffer() }
        if kind == .aclChanged { replaced.acl = try lists.nextReplaced(&reader) }
        if parent != nil { replaced.parent = try Stat(from: &reader) }
    }

    /// Passes the fields after the path. Later changes can refer to the ACLs in them.
    private static func skipRest(
        of kind: Kind, in reader: inout JuteReader, _ lists: inout ACLDecoder
    ) throws(JuteError) {
        _ = try ZnodeAttributes(from: &reader, &lists)
        _ = try reader.readBufferRange()
        let hasParent = try reader.readBool()
        if hasParent { _ = try ZnodeAttributes(from: &reader, &lists) }
        if !kind.changesParent { try reader.skip(statBytes) }
        if kind == .dataChanged || kind == .deleted { _ = try reader.readBufferRange() }
        if kind == .aclChanged { _ = try lists.nextReplaced(&reader) }
        if hasParent { try reader.skip(statBytes) }
    }

    private static let statBytes: Int = 68

    private var replacesStat: Bool { kind == .dataChanged || kind == .aclChanged }
}

extension [Change] {
    /// Writes one change. A method of the change would copy it first.
    fileprivate func write(at index: Int, to writer: inout JuteWriter, _ lists: inout ACLEncoder) {
        let kind = self[index].kind
        let position = self[index].position
        let path = self[index].path.bytes
        writer.write(sizeBytes: 9 + path.count) { fields in
            fields.put(bigEndian: kind.rawValue)
            fields.put(bigEndian: position)
            fields.put(bigEndian: Int32(path.count))
            fields.put(bytes: path)
        }
        self[index].znode.write(to: &writer, &lists)
        writer.write(buffer: self[index].data)
        writer.write(bool: kind.changesParent)
        if kind.changesParent {
            guard let parent = self[index].parent else { preconditionFailure("no parent") }
            parent.write(to: &writer, &lists)
            if kind == .deleted { writer.write(buffer: self[index].replaced.data) }
            (self[index].replaced.parent ?? parent.stat).write(to: &writer)
            return
        }
        (self[index].replaced.stat ?? self[index].znode.stat).write(to: &writer)
        if kind == .dataChanged {
            writer.write(buffer: self[index].replaced.data)
        } else {
            lists.write(self[index].replaced.acl ?? self[index].znode.acl, to: &writer)
        }
    }
}

extension ZnodeAttributes {
    fileprivate init(
        from reader: inout JuteReader, _ lists: inout ACLDecoder
    ) throws(JuteError) {
        let stat = try Stat(from: &reader)
        let mode: ZnodeMode =
            switch try reader.readByte() {
            case 0: .persistent
            case 1: .ephemeral(stat.ephemeralOwner)
            case 2: .container
            case 3: .ttl(milliseconds: try reader.readLong())
            default: throw .badValue
            }
        self.init(stat: stat, mode: mode, acl: try lists.next(&reader))
    }

    @inline(__always)
    fileprivate func write(to writer: inout JuteWriter, _ lists: inout ACLEncoder) {
        stat.write(to: &writer)
        switch mode {
        case .persistent: writer.write(byte: 0)
        case .ephemeral: writer.write(byte: 1)
        case .container: writer.write(byte: 2)
        case .ttl(let milliseconds):
            writer.write(byte: 3)
            writer.write(long: milliseconds)
        }
        lists.write(acl, to: &writer)
    }
}

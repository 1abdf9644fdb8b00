package import Jute
package import ZnodeTree

/// The name that a client has given to a write, so that the write is applied at most once.
///
/// The write's transaction first creates a znode for the key, the key's *record*. Another copy of
/// the write cannot create this znode again, so the leader refuses the whole copy. A later write of a
/// *slot* raises the version of the record instead, which a copy cannot do again either.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Idempotency keys".
package struct IdempotencyKey: Equatable, Sendable {
    /// One of the writes that use a record again.
    package struct SlotWrite: Equatable, Sendable {
        package static let numbers: ClosedRange<Int32> = 1...999_999_999

        /// The version that the write gives to the record.
        package let number: Int32
        /// Tells the write from that of a forked client, which has the same number.
        package let nonce: UInt64

        package init(number: Int32, nonce: UInt64) {
            precondition(Self.numbers.contains(number), "the gateway checks the number")
            self.number = number
            self.nonce = nonce
        }
    }

    /// The path of the record.
    package let path: ZnodePath
    /// Nil for an ordinary key, whose write creates the record.
    package let slotWrite: SlotWrite?

    /// - Parameters:
    ///   - key: The client's text.
    ///   - owner: Identifies the client. The keys of different owners have different records.
    ///   - slotWrite: Nil for an ordinary key.
    package init(_ key: ArraySlice<UInt8>, owner: Digest, slotWrite: SlotWrite? = nil) {
        self.slotWrite = slotWrite
        var hash = SHA256()
        hash.update(owner.bytes)
        hash.update(slice: key)
        let parent = SystemPath.outcomes.bytes
        path = hash.finish().bytes.withUnsafeBytes { hash in
            ZnodePath(
                bytes: [UInt8](reserving: parent.count + 33) { text in
                    text.put(bytes: parent)
                    text.put("/")
                    text.put(hexadecimal: hash.loadUnaligned(as: UInt64.self).bigEndian)
                    text.put(
                        hexadecimal: hash.loadUnaligned(fromByteOffset: 8, as: UInt64.self)
                            .bigEndian)
                })
        }
    }

    /// The identity with which a node creates and deletes records. No client can have it, because
    /// "records" is not the hash of any password.
    package static let systemIdentity: Identity = acl[0].identity
    /// The ACL of the records and of their parent.
    package static let acl: [ACL] = ACL.ofKeyRecords

    /// What all records add to `DataTree.liveBytes`. Their names and values have a fixed length,
    /// except that the few records of slots have eight bytes more.
    package static func recordBytes(in tree: borrowing DataTree) -> Int {
        176 * Int(tree.stat(of: SystemPath.outcomes)?.numChildren ?? 0)
    }

    /// A record in the tree.
    package struct Use: Sendable {
        package var path: ZnodePath
        package var content: KeyRecord
        /// The transaction of the write, or of its cancellation.
        package var zxid: Zxid
    }

    /// What a tree says about this key's write.
    package enum State: Sendable {
        /// The write could be applied now.
        case unused
        /// The write is applied or cancelled.
        case used(Use)
        /// The record says nothing about the write. If the tree is current, the slot has ended.
        case lost
    }

    /// The version that the record has after this key's write.
    private var version: Int32 { slotWrite?.number ?? 0 }

    package func state(in tree: DataTree) -> State {
        guard let record = tree.find(path) else { return slotWrite == nil ? .unused : .lost }
        let stat = tree.stat(of: record)
        guard stat.version == version else { return stat.version == version - 1 ? .unused : .lost }
        guard hasOwnNonce(record, in: tree) else { return .lost }
        var data = tree.data(of: record) ?? []
        if slotWrite != nil { data.removeLast(KeyRecord.nonceBytes) }
        return .used(Use(path: path, content: KeyRecord(data: data), zxid: stat.mzxid))
    }

    /// The number of the slot's next write; nil unless the tree has this key's write. Each write asks
    /// this, so it copies nothing.
    package func nextNumber(in tree: DataTree) -> Int32? {
        guard let record = tree.find(path), tree.storedStat(of: record).version == version,
            hasOwnNonce(record, in: tree),
            tree.withData(of: record, { $0?.first != KeyRecord.Kind.cancelled.rawValue })
        else { return nil }
        return SlotWrite.numbers.contains(version + 1) ? version + 1 : nil
    }

    private func hasOwnNonce(_ record: ZnodeID, in tree: DataTree) -> Bool {
        guard let slotWrite else { return true }
        return tree.withData(of: record) { data in
            guard let data, data.count >= KeyRecord.nonceBytes else { return false }
            return data.loadBigEndian(UInt64.self, at: data.count - KeyRecord.nonceBytes)
                == slotWrite.nonce
        }
    }

    /// The operation that stores a record, and fails for each copy of the write.
    func operation(storing record: KeyRecord) -> Operation {
        let data = record.data(nonce: slotWrite?.nonce)
        guard let slotWrite else {
            return .create(CreateOperation(path: path, data: data, acl: Self.acl))
        }
        return .setData(path: path, data: data, version: slotWrite.number - 1)
    }

    /// A write that uses up the key, so that no copy of the client's write is applied later.
    package var cancellation: Write {
        let data = KeyRecord(kind: .cancelled).data(nonce: slotWrite?.nonce)
        guard let slotWrite else { return .create(path, data: data, CreateOptions(acl: Self.acl)) }
        return .put(path, data: data, .version(slotWrite.number - 1), nil)
    }

    /// Whether an operation creates or changes a record.
    static func storesRecord(_ operation: Operation) -> Bool {
        switch operation {
        case .create, .setData: operation.path?.parent == SystemPath.outcomes
        default: false
        }
    }
}

/// The data of a key's record. What the write has changed is in the history.
package struct KeyRecord: Equatable, Sendable {
    /// What has used the key.
    package enum Kind: UInt8, Sendable {
        case cancelled, value, deletion, transaction
    }

    package var kind: Kind
    /// Whether a Java leader has compared the znode's version instead of the ETag.
    package var usedVersionCheck = false
    /// A hash of the request. It shows whether a request with the same key is a copy.
    package var fingerprint: [UInt8] = []

    static let nonceBytes: Int = MemoryLayout<UInt64>.size

    /// The stored form. That of a slot's write ends with its nonce.
    func data(nonce: UInt64?) -> [UInt8] {
        [UInt8](reserving: 2 + fingerprint.count + Self.nonceBytes) { data in
            data.put(bigEndian: kind.rawValue)
            data.put(bigEndian: UInt8(usedVersionCheck ? 1 : 0))
            data.put(bytes: fingerprint)
            if let nonce { data.put(bigEndian: nonce) }
        }
    }
}

extension KeyRecord {
    /// Data that cannot be read count as a cancellation, so nothing more is applied with this key.
    init(data: [UInt8]) {
        kind = data.first.flatMap(Kind.init) ?? .cancelled
        usedVersionCheck = data.dropFirst().first == 1
        fingerprint = Array(data.dropFirst(2))
    }
}

extension Write {
    /// The kind of this write in the record of its key.
    package var recordKind: KeyRecord.Kind {
        switch self {
        case .put, .create, .setACL: .value
        case .delete: .deletion
        case .transaction, .createSession, .closeSession, .barrier, .changeMembers, .handOver:
            .transaction
        }
    }
}

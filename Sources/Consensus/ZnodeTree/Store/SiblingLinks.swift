/// A znode's place in the treap of its parent's children.
///
/// A search passes about 25 of 300,000 siblings, and spends its time waiting for memory. So the
/// links are kept apart from the large records, and most steps read nothing else.
struct SiblingLinks: BitwiseCopyable, Sendable {
    /// The link to siblings with smaller names. For a free record, the link to the next free one.
    var left: UInt32 = ZnodeRecord.none
    /// The link to siblings with larger names.
    var right: UInt32 = ZnodeRecord.none
    /// See `SiblingLinks.prefix(of:)`.
    var namePrefix: UInt32 = 0

    /// The first four bytes of a name, padded with zeros. If the prefixes of two names differ, they
    /// have the order of the names.
    @inline(__always) static func prefix(of name: UnsafeRawBufferPointer) -> UInt32 {
        if name.count >= 4 { return UInt32(bigEndian: name.loadUnaligned(as: UInt32.self)) }
        var prefix: UInt32 = 0
        for index in name.indices { prefix |= UInt32(name[index]) &<< UInt32(24 - 8 * index) }
        return prefix
    }
}

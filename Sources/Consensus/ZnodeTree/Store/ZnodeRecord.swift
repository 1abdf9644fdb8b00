/// A znode in 96 bytes. Its name and data are in the `PayloadArena`, and its place among its
/// siblings is in `SiblingLinks`.
///
/// Links are numbers of other records. Record 0 is the root. Only `parent` can refer to the root,
/// so 0 means "none" in all other links.
struct ZnodeRecord: BitwiseCopyable, Sendable {
    struct Flags: OptionSet, BitwiseCopyable, Sendable {
        var rawValue: UInt32

        static let inUse = Flags(rawValue: 1 << 31)
        /// The znode is below `/zookeeper`, so the digest does not include it.
        static let system = Flags(rawValue: 1 << 30)
        /// The znode is in the list of its session, and has no children.
        static let ephemeral = Flags(rawValue: 1 << 29)
        static let all: Flags = [.inUse, .system, .ephemeral]
    }

    static let none: UInt32 = 0

    var stat = StoredStat()
    /// The number of the ACL in the `ACLTable`.
    var acl: UInt32 = 0
    var parent: UInt32 = 0
    private var firstLink: UInt32 = 0
    private var secondLink: UInt32 = 0
    /// The hash of the whole path.
    var hash: UInt32 = 0
    /// The reference to name and data in the `PayloadArena`. Not valid if both are empty.
    var payload: UInt32 = 0
    private var nameLengthAndFlags: UInt32 = 0
    /// -1 for null data.
    var dataLength: Int32 = -1
    /// CRC-32 of path and data. The digest of the znode is computed from this value and the stat.
    var contentCRC: UInt32 = 0

    /// The length of the name in bytes. It shares an integer with the flags. Both fit, because
    /// paths are shorter than 2^21 bytes.
    var nameLength: Int {
        get { Int(nameLengthAndFlags & ~Flags.all.rawValue) }
        set {
            precondition(newValue < 1 << 29)
            nameLengthAndFlags = nameLengthAndFlags & Flags.all.rawValue | UInt32(newValue)
        }
    }

    var flags: Flags {
        get { Flags(rawValue: nameLengthAndFlags).intersection(.all) }
        set {
            nameLengthAndFlags =
                nameLengthAndFlags & ~Flags.all.rawValue | newValue.rawValue
        }
    }

    var payloadLength: Int { nameLength + Int(max(0, dataLength)) }

    /// The root of the treap of children.
    var children: UInt32 {
        get { flags.contains(.ephemeral) ? ZnodeRecord.none : firstLink }
        set {
            precondition(!flags.contains(.ephemeral))
            firstLink = newValue
        }
    }

    var childCount: UInt32 {
        get { flags.contains(.ephemeral) ? 0 : secondLink }
        set {
            precondition(!flags.contains(.ephemeral))
            secondLink = newValue
        }
    }

    // An ephemeral has no children. So it uses the bytes of `children` and `childCount` for the
    // links to the other ephemerals of its session.

    var previousOfSession: UInt32 {
        get { firstLink }
        set {
            precondition(flags.contains(.ephemeral))
            firstLink = newValue
        }
    }

    var nextOfSession: UInt32 {
        get { secondLink }
        set {
            precondition(flags.contains(.ephemeral))
            secondLink = newValue
        }
    }

    /// The znode's share of the tree's digest.
    var digest: UInt64 {
        flags.contains(.system) ? 0 : stat.digest(contentCRC: contentCRC)
    }
}

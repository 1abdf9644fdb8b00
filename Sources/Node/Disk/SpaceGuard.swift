package import Jute
package import Storage
package import Zab

/// Decides whether data may grow. Data must not grow if this node or the leader has too little room
/// on its disk or in its memory. Data must not grow either if the voters with enough room are not a
/// quorum. So a quorum always has room for the data that it accepts.
///
/// Writes that make data smaller are always accepted. No data are lost if a decision is wrong,
/// because a node acknowledges only what it has written to its log.
///
/// Used only on the replica's thread.
package struct SpaceGuard {
    private let id: PeerID
    var quorum: QuorumVerifier
    private let room: DiskRoom?
    /// The most memory that the tree may need.
    private let mostTreeBytes: Int
    /// Whether the tree needs too much memory. Once this is true, it stays true until the tree is a
    /// sixteenth smaller than the limit.
    private(set) var isMemoryLow = false
    /// The last measurement of `NodeSettings.fragmentedBytes`.
    package var fragmentedBytes = 0
    /// Other members that report too little room.
    private var full: Set<PeerID> = []
    /// Whether this node has left the quorum because its disk is full.
    var waitsForSpace = false {
        didSet {
            note(pathBytes: 0)
            note(overdueSnapshotBytes: 0)
        }
    }

    /// - Parameters:
    ///   - id: This node.
    ///   - quorum: The voters.
    ///   - room: The room on the disks; nil if no disk space is reserved.
    ///   - memoryBytes: The memory that this process may use. The tree may use a quarter of it. The
    ///     rest is for unused space between the znodes, for a second tree while the node receives a
    ///     leader's whole state, and for the history, logs, requests and answers.
    package init(
        _ id: PeerID, of quorum: QuorumVerifier, room: DiskRoom?, memoryBytes: Int = .max
    ) {
        self.id = id
        self.quorum = quorum
        self.room = room
        mostTreeBytes = memoryBytes / 4
    }

    /// Whether this node itself has too little room.
    package var isFullHere: Bool { room?.isLow == true || waitsForSpace || isMemoryLow }

    /// Stores how much memory the tree needs. Fragmented memory counts too, as far as it exceeds a
    /// quarter of the memory, because a small ACL can keep a whole slab of the allocator in use.
    ///
    /// - Parameter treeBytes: `DataTree.liveBytes`.
    /// - Returns: Whether `isMemoryLow` has changed.
    package mutating func note(treeBytes: Int) -> Bool {
        let wasLow = isMemoryLow
        let bytes = treeBytes + max(0, fragmentedBytes - mostTreeBytes)
        isMemoryLow = bytes > (wasLow ? mostTreeBytes / 16 * 15 : mostTreeBytes)
        return isMemoryLow != wasLow
    }

    /// See `DiskRoom.reserve`. A node that has left does not wait for this room, because it can
    /// delete nothing until it is back.
    func note(pathBytes: Int) { room?.reserve(forDeleting: waitsForSpace ? 0 : pathBytes) }

    /// Makes the disk count as full before a long log takes the room for the next snapshot. A node
    /// that has left does not wait for this room, because it can make more room when it is back.
    ///
    /// - Parameter bytes: The size of a snapshot; 0 unless `NodeStorage.isLogLong` is true.
    func note(overdueSnapshotBytes bytes: Int) {
        room?.keepFree(forSnapshot: waitsForSpace ? 0 : bytes)
    }

    /// Stores which other members report too little room.
    package mutating func note(full: Set<PeerID>) { self.full = full.subtracting([id]) }

    /// Whether this leader should give up its role, because it has too little room, and others have
    /// enough.
    ///
    /// - Parameter followers: The servers that follow this leader.
    /// - Returns: True if this leader has too little room, and the followers with enough room are a
    ///   quorum. A follower that reports nothing, such as a ZooKeeper server, counts as having room.
    package func prefersOtherLeader(among followers: Set<PeerID>) -> Bool {
        isFullHere && quorum.isQuorum(followers.subtracting(full))
    }

    /// Whether to refuse writes that make data grow.
    ///
    /// - Parameter leader: The leader, if there is one.
    /// - Returns: True if such writes must be refused.
    package func refuses(leader: PeerID?) -> Bool {
        if isFullHere { return true }
        if full.isEmpty { return false }
        if let leader, full.contains(leader) { return true }
        return !quorum.isQuorum(quorum.voters.subtracting(full))
    }
}

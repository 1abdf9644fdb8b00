import Jute

/// The sessions of the ensemble. The ephemerals of each session form a linked list. Its links are
/// in the records of the ephemerals.
struct SessionTable: Sendable {
    struct Session: Sendable {
        /// Nil if the session is not open but has ephemerals.
        var timeoutMs: Int32?
        var firstEphemeral = ZnodeRecord.none
        var ephemeralCount = 0
        /// How many bytes the paths of the ephemerals need in the session's closeSession: 4 bytes
        /// for the length of each path, and the path.
        var pathBytes = 0
    }

    private var sessions = ShardedDictionary<SessionID, Session>()
    private(set) var openCount = 0
    private(set) var ephemeralCount = 0

    subscript(session: SessionID) -> Session? { sessions[session] }

    mutating func open(_ session: SessionID, timeoutMs: Int32) {
        var entry = sessions[session] ?? Session()
        if entry.timeoutMs == nil { openCount += 1 }
        entry.timeoutMs = timeoutMs
        sessions[session] = entry
    }

    /// Closes a session. Its ephemerals stay in its list until `unlinkEphemeral` is called for each
    /// of them.
    mutating func close(_ session: SessionID) {
        guard var entry = sessions[session], entry.timeoutMs != nil else { return }
        openCount -= 1
        entry.timeoutMs = nil
        sessions[session] = entry.ephemeralCount == 0 ? nil : entry
    }

    var open: [(id: SessionID, timeoutMs: Int32)] {
        sessions.compactMap { id, entry in entry.timeoutMs.map { (id, $0) } }
            .sorted { $0.id < $1.id }
    }

    /// Sessions that are not open but have ephemerals.
    var orphans: [SessionID] {
        sessions.compactMap { id, entry in entry.timeoutMs == nil ? id : nil }.sorted()
    }

    // MARK: Ephemerals

    /// Adds a new ephemeral at the front of the session's list.
    mutating func linkEphemeral(_ number: UInt32, pathLength: Int, in store: inout ZnodeStore) {
        let session = SessionID(rawValue: store[number].stat.ephemeralOwner)
        var entry = sessions[session] ?? Session()
        store[number].previousOfSession = ZnodeRecord.none
        store[number].nextOfSession = entry.firstEphemeral
        if entry.firstEphemeral != ZnodeRecord.none {
            store[entry.firstEphemeral].previousOfSession = number
        }
        entry.firstEphemeral = number
        entry.ephemeralCount += 1
        entry.pathBytes += pathLength + 4
        ephemeralCount += 1
        sessions[session] = entry
    }

    mutating func unlinkEphemeral(_ number: UInt32, pathLength: Int, in store: inout ZnodeStore) {
        let session = SessionID(rawValue: store[number].stat.ephemeralOwner)
        guard var entry = sessions[session] else {
            preconditionFailure("an ephemeral's owner is not in the table")
        }
        let previous = store[number].previousOfSession
        let next = store[number].nextOfSession
        if previous == ZnodeRecord.none {
            entry.firstEphemeral = next
        } else {
            store[previous].nextOfSession = next
        }
        if next != ZnodeRecord.none { store[next].previousOfSession = previous }
        entry.ephemeralCount -= 1
        entry.pathBytes -= pathLength + 4
        ephemeralCount -= 1
        let isGone = entry.ephemeralCount == 0 && entry.timeoutMs == nil
        sessions[session] = isGone ? nil : entry
    }

    /// The ephemerals of a session, in the order in which they were created or loaded.
    func ephemerals(of session: SessionID, in store: ZnodeStore) -> [UInt32] {
        guard let entry = sessions[session] else { return [] }
        var list: [UInt32] = []
        list.reserveCapacity(entry.ephemeralCount)
        var number = entry.firstEphemeral
        while number != ZnodeRecord.none {
            list.append(number)
            number = store[number].nextOfSession
        }
        return list.reversed()
    }
}

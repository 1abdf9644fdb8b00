import Jute

/// Writes the sidecar of one log file.
struct SidecarWriter: Sendable {
    private let file: any DiskFile
    private let log: Zxid
    private var slots: Int
    /// Slots that are not in the file yet.
    private var pending: [UInt8] = []
    /// How many slots are durable.
    private var syncedSlots: Int
    /// The last committed transaction in the sidecar's newest watermark.
    private(set) var lastCommitted: Zxid?

    /// Creates the sidecar of a new log. On return its content is durable, but not its name.
    init(creating path: String, log: Zxid, previous: Zxid, on disk: any Disk) throws(StorageError) {
        file = try disk.open(path, .replace)
        self.log = log
        try file.write(Sidecar.header(log: log, previous: previous), at: 0)
        try file.sync()
        slots = Sidecar.headerSlots
        syncedSlots = slots
    }

    /// Opens an existing sidecar, to lower its watermark.
    init(continuing path: String, log: Zxid, on disk: any Disk) throws(StorageError) {
        file = try disk.open(path, .update)
        self.log = log
        slots = max(
            Sidecar.headerSlots, (try file.size() + Sidecar.slotSize - 1) / Sidecar.slotSize)
        syncedSlots = slots
    }

    var isSynced: Bool { syncedSlots == slots }

    /// Writes the pending slots and a watermark. Called after the log was synced.
    mutating func write(_ watermark: Sidecar.Watermark) throws(StorageError) {
        append(.watermark(watermark))
        try file.write(pending, at: slots * Sidecar.slotSize)
        slots += pending.count / Sidecar.slotSize
        pending.removeAll(keepingCapacity: true)
        lastCommitted = watermark.committed
    }

    mutating func sync() throws(StorageError) {
        if isSynced { return }
        try file.sync()
        syncedSlots = slots
    }

    /// A sync of all that is written so far, for another thread.
    var pendingSync: SidecarSync { SidecarSync(file: file, slots: slots) }

    /// Takes a sync that has succeeded.
    mutating func note(_ sync: SidecarSync) {
        assert(sync.file === file, "the log has rolled during a sync of its sidecar")
        syncedSlots = max(syncedSlots, sync.slots)
    }

    /// Adds a slot. The next `write` writes it to the file.
    mutating func append(_ slot: Sidecar.Slot) {
        let number = slots + pending.count / Sidecar.slotSize
        Sidecar.append(slot, number: number, log: log, to: &pending)
    }
}

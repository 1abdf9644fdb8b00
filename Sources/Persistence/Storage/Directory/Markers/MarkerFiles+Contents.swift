package import Jute

extension MarkerFiles {
    // MARK: Losses

    /// The loss that is recorded on the disk; nil if there is none.
    ///
    /// - Throws: `.disk`.
    package func storedLoss() throws(StorageError) -> DataLoss? {
        try loss.bytes().map { DataLoss($0) }
    }

    /// Records a loss that was found while the member runs. Durable on return.
    ///
    /// - Parameter loss: The loss. If another loss is already recorded, only the larger one is
    ///   kept.
    /// - Throws: `.disk`.
    package func recordLoss(_ loss: DataLoss) throws(StorageError) {
        try store(loss.merged(with: try storedLoss()))
    }

    func store(_ loss: DataLoss) throws(StorageError) {
        if try storedLoss() == loss { return }
        try self.loss.write(loss.bytes)
    }

    /// Records that this member has started with an empty tree, although other members may have
    /// data. So at its next start, the member still counts as empty. Durable on return. Called
    /// before `saveIdentity`.
    ///
    /// - Throws: `.disk`.
    package func recordEmptyStart() throws(StorageError) {
        try emptiness.write([])
    }

    /// Called when a synchronization has replaced the lost transactions. Durable on return.
    func removeLossMarkers() throws(StorageError) {
        try disk.removeIfPresent(loss.path)
        try emptiness.remove()
    }

    // MARK: The ensemble

    /// The name of the ensemble that the data belong to (`cluster.id`); nil if no name was ever
    /// configured.
    ///
    /// - Throws: `.disk`.
    package func clusterName() throws(StorageError) -> String? {
        try cluster.value("name")
    }

    /// Saves the name of the ensemble. Durable on return.
    ///
    /// - Parameter name: The name, without a newline.
    /// - Throws: `.disk`.
    package func setClusterName(_ name: String) throws(StorageError) {
        try cluster.write(values: ["name": name])
    }

    /// The voters at the last start; nil if they are not known. If this member was the only voter,
    /// none of its data came from other members.
    ///
    /// - Throws: `.disk`.
    package func voters() throws(StorageError) -> Set<PeerID>? {
        try lastVoters.value("ids")
            .map { Set($0.split(separator: ",").compactMap { PeerID($0) }) }
    }

    /// Saves the voters. Durable on return. If only one voter is saved, this means that none of the
    /// data came from other members. So the method is not called if this member has become the only
    /// voter but has data from other members.
    ///
    /// - Throws: `.disk`.
    package func setVoters(_ voters: Set<PeerID>) throws(StorageError) {
        if try self.voters() == voters { return }
        let ids = voters.sorted().map(String.init).joined(separator: ",")
        try lastVoters.write(values: ["ids": ids])
    }

    /// Whether the only voter had observers, which may have copies of its data.
    ///
    /// - Throws: `.disk`.
    package func hadObservers() throws(StorageError) -> Bool {
        try lastVoters.value("observed") != nil
    }

    /// Records that the only voter has observers, until the voters change. Durable on return.
    ///
    /// - Throws: `.disk`.
    package func recordObservers() throws(StorageError) {
        guard try !hadObservers(),
            let ids = try lastVoters.value("ids")
        else { return }
        try lastVoters.write(values: ["ids": ids, "observed": "yes"])
    }

    /// Records whether the last leader was ZooKeeper. Durable on return.
    ///
    /// - Throws: `.disk`.
    package func setZooKeeperHistory(_ isZooKeeper: Bool) throws(StorageError) {
        guard try zooKeeperHistory.exists() != isZooKeeper else { return }
        if isZooKeeper { try zooKeeperHistory.write([]) } else { try zooKeeperHistory.remove() }
    }

    /// The last transaction of each epoch, up to a snapshot. These transactions show where the
    /// histories of two members diverge, even if the old logs were deleted.
    ///
    /// - Parameter zxid: The zxid of the snapshot.
    /// - Returns: The transactions, the oldest first; empty if they are not known.
    /// - Throws: `.disk`.
    package func epochEnds(through zxid: Zxid) throws(StorageError) -> [EpochEnd] {
        let text = try self.ends.value("ends")
        let ends = text?.split(separator: ",").compactMap { EpochEnd(parsing: $0) } ?? []
        // Aviary writes `aviary.ends` before the snapshot. If the snapshot's zxid is higher than
        // the last zxid in this file, ZooKeeper has written the snapshot. In this case, the ends of
        // the epochs are not known.
        guard let last = ends.last, last.last >= zxid else { return [] }
        let beginning = ends.first { $0.last.epoch == zxid.epoch }?.beginning ?? 0
        return ends.filter { $0.last.epoch < zxid.epoch }
            + [EpochEnd(last: zxid, beginning: beginning)]
    }

    /// Saves the last transaction of each epoch. Called before a new snapshot gets its final name.
    /// Durable on return.
    ///
    /// - Throws: `.disk`.
    package func saveEpochEnds(_ ends: [EpochEnd]) throws(StorageError) {
        let text = ends.map(\.description).joined(separator: ",")
        try self.ends.write(values: ["ends": text])
    }

    /// Saves the members. Durable on return.
    ///
    /// - Throws: `.disk`.
    package func save(_ members: SavedMembers) throws(StorageError) {
        try members.save(in: folders.dataDirectory, on: disk)
    }

    // MARK: Orders for the next start

    /// Saves the order to replace the data with the quorum's state. The next start carries it out.
    /// Durable on return.
    ///
    /// - Parameters:
    ///   - keepsPromises: Whether to keep the epochs and the members. False if the data belong to
    ///     another ensemble.
    ///   - firstMembers: What replaces the saved members if they are not kept.
    /// - Throws: `.disk`.
    package func requestRebuild(
        keepingPromises keepsPromises: Bool, firstMembers: SavedMembers? = nil
    ) throws(StorageError) {
        if !keepsPromises {
            if let firstMembers { try save(firstMembers) } else { try members.remove() }
        }
        try saveRebuildRequest(keepsPromises ? "quorum" : "quorum-without-promises")
    }

    /// Saves the order to start as a new member. The next start carries it out. Durable on return.
    /// Allowed only if none of the data came from other members, and no client needs the data.
    ///
    /// - Throws: `.disk`.
    package func requestNewStart() throws(StorageError) {
        try saveRebuildRequest("nothing")
    }

    private func saveRebuildRequest(_ source: String) throws(StorageError) {
        let number = try disk.nextDetachment(in: folders.all)
        let text = ChecksummedText(["from": source, "number": "\(number)"])
        try rebuild.write(text.bytes)
    }
}

// An administrator can order that a member replaces its own data with the quorum's state. The
// member saves this order while it runs. A member that ran alone can also save an order to start as
// a new member. At its next start, the member carries out the order before it reads any other data.
// Each step can be repeated. So if a start is interrupted, the next start continues the work.

extension DataDirectory {
    /// Saves the order to replace the data with the quorum's state. The next start carries it out.
    /// Durable on return.
    ///
    /// - Parameters:
    ///   - keepsPromises: Whether to keep the epochs and the members. False if the data belong to
    ///     another ensemble.
    ///   - firstMembers: What replaces the saved members if they are not kept.
    /// - Throws: `.disk`.
    package func orderRebuild(
        keepingPromises keepsPromises: Bool, firstMembers: SavedMembers? = nil
    ) throws(StorageError) {
        if !keepsPromises {
            if let firstMembers { try save(firstMembers) } else { try removeMembers() }
        }
        try order(keepsPromises ? "quorum" : "quorum-without-promises")
    }

    /// Saves the order to start as a new member. The next start carries it out. Durable on return.
    /// Allowed only if none of the data came from other members, and no client needs the data.
    ///
    /// - Throws: `.disk`.
    package func orderNewStart() throws(StorageError) {
        try order("nothing")
    }

    private func order(_ source: String) throws(StorageError) {
        let number = try disk.nextDetachment(in: folders)
        let text = ChecksummedText(["from": source, "number": "\(number)"])
        try disk.write(text.bytes, as: FileNames.rebuild, in: snapshotPath)
    }
}

extension Disk {
    /// Carries out the saved order to replace the data. Does nothing if no order was saved.
    func finishRebuild(_ snapshotPath: String, _ folders: [String]) throws(StorageError) {
        let path = snapshotPath + "/" + FileNames.rebuild
        guard let bytes = try content(of: path) else { return }
        guard let text = ChecksummedText(bytes), let from = text["from"],
            let number = text["number"].flatMap({ Int($0) })
        else { throw .damagedFile(path: path, problem: "it is damaged") }
        let isNew = from == "nothing"
        // Earlier versions had further orders. They count as "quorum".
        let keepsPromises = !isNew && from != "quorum-without-promises"
        if isNew {
            try write([], as: FileNames.empty, in: snapshotPath)
        } else {
            // All transactions that this member has acknowledged are set aside. So the member does
            // not count for a quorum until it has a leader's whole state.
            try write(Loss.unknown.bytes, as: FileNames.loss, in: snapshotPath)
        }
        for folder in folders {
            try expectNoLog(in: folder)
            let cause: DetachmentCause = isNew ? .unused : .adoptedQuorum
            let replaced = try names(in: folder).filter { name in
                FileNames.isState(name) || name == FileNames.identity
                    || (!keepsPromises && isPromise(name))
            }
            try setAside(replaced, of: folder, because: cause, into: number)
        }
        try remove(path)
        try syncDirectory(snapshotPath)
    }

    /// Whether a file has this member's epochs or the name of its ensemble.
    private func isPromise(_ name: String) -> Bool {
        name == FileNames.acceptedEpoch || name == FileNames.currentEpoch
            || FileNames.epochCopies.contains(name) || name == FileNames.cluster
    }
}

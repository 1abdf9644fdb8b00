import Dispatch
import Jute
import Logging
import NIOCore
import PeerTransport
import Replica
import Storage
import Zab
import ZnodeTree

extension NodeLoop {
    func connectTransports() {
        election?.onMessage = { [unowned self] sender, message in
            // Any host can send messages with new ids, so only configured members are remembered.
            if election?.peers[sender] != nil { heardFromServers[sender] = now }
            do throws(JuteError) {
                let notification = try Notification(message: message)
                step(.notification(notification, from: sender))
            } catch {
                logger.warning("server \(sender) sent a malformed notification: \(error)")
            }
        }
        // Publishes the status immediately, so that the other members learn quickly that the
        // connection has closed.
        election?.onPeerLost = { [unowned self] peer in
            publishStatus(now)
            step(.lost(peer))
        }
        listener.onConnected = { [unowned self] learner in
            step(.learnerConnected(learner))
        }
        listener.onPacket = { [unowned self] learner, packet in
            let now = now
            heardFromLearners[learner] = now
            beatIfBusy(now)
            replica?.step(.fromLearner(packet, learner), now: now)
        }
        listener.onPart = { [unowned self] learner in step(.learnerHeard(learner)) }
        listener.onReadComplete = { [unowned self] in batch { _, _ in } }
        listener.onClosed = { [unowned self] learner, reason in
            heardFromLearners[learner] = nil
            logger.info("learner's connection \(learner) closed: \(reason)")
            step(.learnerClosed(learner))
        }
    }

    private func refuseOutsider(_ server: PeerID) {
        let address = election?.ipAddress(of: server) ?? "an unknown address"
        election?.drop(server)
        guard refusedOutsiders.isDue(after: .seconds(60)) else { return }
        logger.error(
            """
            server \(server) at \(address) is refused, because its cluster.id or its list of \
            members shows another ensemble. Perhaps two ensembles list the same address \
            (docs/operations/members.md, "An address in two ensembles")
            """)
    }

    private func dial(_ leader: PeerID) {
        guard let address = quorumAddresses[leader] else {
            return logger.error("server \(leader) was elected and is not in the configuration")
        }
        heardFromLeader = nil
        let connection = LeaderConnection(eventLoop: eventLoop, logger: logger)
        leaderConnection = connection
        connection.onConnected = { [unowned self] in
            step(.connectedToLeader)
        }
        connection.onPacket = { [unowned self] packet in
            let now = now
            heardFromLeader = now
            // The answer to a PING lists the sessions that clients have used. Jobs that renew
            // sessions may still wait in the mailbox, so all jobs are run first.
            if packet.kind == .ping { drainMailbox() }
            replica?.step(.fromLeader(packet), now: now)
        }
        connection.onPart = { [unowned self] in step(.leaderHeard) }
        connection.onSnapshotChunk = { [unowned self] chunk in
            replica?.receiveSnapshot(chunk, now: now)
        }
        connection.onSnapshotEnd = { [unowned self] in
            replica?.finishSnapshot(now: now)
        }
        connection.onReadComplete = { [unowned self] in
            if storage.isBehind { pauseLeader() }
            batch { _, _ in }
        }
        connection.onClosed = { [unowned self, unowned connection] reason in
            guard leaderConnection === connection else { return }
            leaderConnection = nil
            if case .connectFailed(let problem) = reason {
                // A new leader may begin to listen a moment after the election. The node tries
                // again many times a second.
                if failedDials.isDue(after: .seconds(1)) {
                    logger.info("waiting for leader \(leader): \(problem)")
                }
            } else {
                logger.info("connection to leader \(leader) closed: \(reason)")
            }
            step(.disconnectedFromLeader)
        }
        connection.connect(
            to: address, timeout: .milliseconds(settings.timing.tickTime * 2),
            tls: settings.election?.tls)
    }

    /// Stops reading from the leader until enough of the received data are on the disk. Otherwise
    /// these data would fill the memory, or the log would fill the disk.
    private func pauseLeader() {
        guard let connection = leaderConnection else { return }
        connection.pauseReading()
        let bound = NIOLoopBound((self, connection), eventLoop: eventLoop)
        eventLoop.scheduleRepeatedTask(
            initialDelay: .milliseconds(10), delay: .milliseconds(10)
        ) { task in
            let (loop, connection) = bound.value
            guard loop.leaderConnection === connection, !loop.hasLeft else { return task.cancel() }
            guard loop.storage.hasCaughtUp else { return loop.step(.leaderUnread) }
            connection.resumeReading()
            task.cancel()
        }
    }

    private func bindQuorumPort() {
        guard let address = settings.quorumListenAddress else { return }
        listener.start(on: address) { [unowned self] result in
            guard case .failure(let error) = result else { return }
            logger.critical("\(error)")
            exitProcess("\(error)")
        }
    }

    private func sendSnapshot(_ data: [UInt8]?, to learner: LearnerConnection) {
        let view = served.view()
        var serializer = SnapshotSerializer(view: view)
        let digest = Identity(scheme: "digest", id: hexadecimal(view.digest))
        let header = QuorumPacket(
            .snap, zxid: view.lastApplied, data: data, identities: [digest])
        logger.info("sending the whole state at \(view.lastApplied) on connection \(learner)")
        checkMemory(of: view)
        var toldAt = now
        listener.send(
            snapshot: header,
            chunks: { [unowned self] in
                let chunk = serializer.next()
                if chunk == nil || now - toldAt > 500 {
                    toldAt = now
                    eventLoop.execute { [bound] in
                        bound.value.step(.learnerProgressed(learner))
                        if chunk == nil { bound.value.perform(.awaitLearner(learner)) }
                    }
                }
                return chunk
            }, to: learner)
    }

    /// Checks whether the state that this leader sends is damaged in memory. The learner would
    /// refuse such a state. So this node restarts, because its disk has the right state.
    private func checkMemory(of view: DataTree) {
        DispatchQueue.global(qos: .utility).async { [desk] in
            if view.recomputedDigest() == view.digest { return }
            desk.warn("the state in memory is damaged: restarting with the state on the disk")
            desk.restartNow()
        }
    }

    private func readLog(after zxid: Zxid, for learner: LearnerConnection) {
        guard let history = replica?.peer.state.history else { return }
        storage.readLog(after: zxid, through: min(history.durable, history.lastCommitted)) {
            [shared] proposals in
            shared.post { loop, replica in
                replica.step(.logRead(proposals, for: learner), now: loop.now)
            }
        }
    }

    /// Performs an operation on the disk. If it fails, the node leaves the ensemble.
    private func store(_ failure: String, _ action: () throws(StorageError) -> Void) {
        do throws(StorageError) {
            try action()
        } catch {
            storageFailed(error, failure)
        }
    }

    private func saveMembers(_ committed: Membership, _ announced: Membership?) {
        let start = now
        store("the members cannot be saved") { () throws(StorageError) in
            try storage.directory.markers.save(
                committed: committed, announced: announced,
                own: replica?.peer.state.memberships?.own, hasLines: settings.own == nil)
        }
        step(.wasBusy(for: now - start))
        let observers = Set(committed.servers.map(\.id)).subtracting(committed.voters)
        logger.notice(
            """
            the members are now: voters \(Set(committed.voters).listed); observers \
            \(observers.isEmpty ? "none" : observers.listed)\
            \(committed[settings.id] == nil ? "; this node is no member, so stop it" : "")
            """)
        guard replica?.peer.state.memberships?.wrongAddress != nil else { return }
        // In this second, the node can name its successor, or learn of newer members.
        eventLoop.scheduleTask(in: .seconds(1)) { [bound] in bound.value.endIfDisplaced() }
    }

    private func endIfDisplaced() {
        guard let replica else { return }
        if let problem = replica.peer.state.memberships?.wrongAddress {
            logger.critical("\(problem)")
            exitProcess(problem)
        }
        // The protocol has stopped looking for a leader meanwhile.
        if !replica.status.isSynchronized { restart(because: "the members have its address again") }
    }

    private func saveEpoch(
        _ failure: String, _ change: (inout EpochStore) throws(StorageError) -> Void
    ) {
        let start = now
        store(failure) { () throws(StorageError) in
            try storage.directory.markers.checkInPlace()
            try change(&storage.epochs)
        }
        step(.wasBusy(for: now - start))
    }
}

extension NodeLoop: ReplicaEnvironment {
    func perform(_ effect: Effect) {
        switch effect {
        case .disconnectFromLeader:
            leaderConnection.take()?.close()
        case .stopListening:
            listener.suspend()
        case .close(let learner, let reason):
            logger.info("closing learner's connection \(learner): \(reason)")
            heardFromLearners[learner] = nil
            listener.close(learner)
        case .discardSnapshot:
            storage.discardReceived()
        case .roleEnded(let ending):
            if let leader = ending.silentLeader {
                heardFromServers[leader] = heardFromLeader
                silentLeaders[leader] = .now
            }
            logger.log(level: ending.successor == nil ? .warning : .notice, "\(ending.reason)")
        case .membersChanged(let servers):
            membersChanged(servers)
        case .metStranger(let server, let ensemble):
            logger.error(
                """
                server \(server) has the data of another ensemble, \
                \(Lineage(ensemble: ensemble).name): its messages are ignored. If both servers must \
                be in one ensemble, decide whose data to keep, and move the folder version-2 and the \
                file aviary.members of the other server to another place (docs/operations/members.md)
                """
            )
        case .metOutsider(let server):
            refuseOutsider(server)
        case .awaitsEmptyVoters(let voters):
            let names = voters.listed
            logger.warning(
                """
                this node's data directory is empty, so it waits for a leader's state. In a new \
                ensemble, it votes when all voters have reported that they are empty too. These \
                voters have not reported this: \(names). If too few members have data to elect a \
                leader, or if the ensemble has ZooKeeper servers, a new member can need the file \
                \(storage.directory.markers.initialize.path). Read docs/operations/members.md before you create it: \
                if too many members have it, all data can be lost
                """)
        // A node that has left the ensemble sends nothing more, and does not change its disk.
        case _ where hasLeft:
            break
        case .notify(let notification, let peer):
            election?.send(notification.message, to: peer)
        case .connect(let leader):
            dial(leader)
        case .sendToLeader(let packet):
            leaderConnection?.send(packet)
        case .listen:
            bindQuorumPort()
        case .send(let packet, let learner):
            listener.send(packet, to: learner)
        case .sendSnapshot(let learner, let data):
            sendSnapshot(data, to: learner)
        case .awaitLearner(let learner):
            listener.whenReady(learner) { [unowned self] in
                step(.learnerReady(learner))
            }
        case .readLog(let zxid, let learner):
            readLog(after: zxid, for: learner)
        case .append(let proposal, let generation):
            storage.append(proposal, generation: generation)
        case .saveAcceptedEpoch(let epoch):
            saveEpoch("the accepted epoch cannot be saved") { epochs throws(StorageError) in
                try epochs.setAccepted(epoch)
            }
        case .saveCurrentEpoch(let epoch):
            let directory = storage.directory
            saveEpoch("the current epoch cannot be saved") { epochs throws(StorageError) in
                try directory.noteNewEpoch()
                try epochs.setCurrent(epoch)
            }
        case .saveLoss(let zxid):
            store("the integrity of the history cannot be saved") { () throws(StorageError) in
                try storage.directory.markers.noteLoss(.through(zxid))
            }
        case .saveMembers(let committed, let announced):
            saveMembers(committed, announced)
        case .trustHistory:
            store("the integrity of the history cannot be saved") { () throws(StorageError) in
                try storage.directory.clearLoss()
            }
        case .beginSnapshot(let zxid, _, _):
            storage.beginReceiving(zxid)
        case .restart(let reason):
            restart(because: reason)
        default:
            preconditionFailure("the replica does this itself")
        }
    }

    func drainLog() -> Bool {
        if hasLeft { return false }
        var isDrained = false
        store("the log cannot be written") { () throws(StorageError) in
            isDrained = try storage.drain { [shared] in
                shared.post { loop, replica in
                    if !loop.hasLeft { replica.step(.drained, now: loop.now) }
                }
            }
        }
        return isDrained && !hasLeft
    }

    func truncateLog(after zxid: Zxid) -> TruncationOutcome {
        var outcome = TruncationOutcome.needsSnapshot
        if hasLeft { return outcome }
        logger.info("cutting the log after \(zxid)")
        store("the log cannot be cut") { () throws(StorageError) in
            outcome = try storage.truncate(after: zxid)
        }
        return outcome
    }

    func applied(_ result: TxnResult) {
        replica?.expectWork(microseconds: 5 * result.changes.count)
        storage.log.setCommitted(result.zxid)
        if DigestLog.keepsDigest(at: result.zxid) {
            digests.add(result.zxid, served.read { $0.digest })
        }
        watchSecret(result)
        storage.history.applied(result)
        shared.endedSessions.applied(result)
        shared.waits.applied(result, afterStep: continueWork)
        companion?.applied(result)
        if let mixed = MixedQueue(joinedBy: result, in: served),
            mixedQueues.isDue(after: .seconds(10))
        {
            logger.warning("\(mixed)")
        }
        beatIfBusy(now)
    }

    /// ZooKeeper 3.9.3 lets any client delete any znode without children, see
    /// docs/operations/mixed-ensembles.md.
    private func watchSecret(_ result: TxnResult) {
        guard result.hasChanged(SystemPath.secret, kind: .deleted) else { return }
        served.wasSecretDeleted = true
        logger.error(
            """
            a client of a ZooKeeper server has deleted the ensemble's secret, and may have planted \
            its own: until it restarts, this node gives its history to no other member. Revoke \
            the secret (docs/operations/security.md)
            """)
    }

    func replacedState(through zxid: Zxid, insteadOf former: FormerState) {
        digests.removeAll()
        if former != .same { storage.history.restart(at: zxid, wasWrong: former == .wrong) }
        shared.waits.replacedState(through: zxid)
        companion?.stateReplaced()
    }

    func receive(_ chunk: [UInt8]) {
        if hasLeft { return }
        storage.receive(chunk)
    }

    func installReceived(
        _ zxid: Zxid, digest: UInt64?, _ ends: EpochEnds, losesTransactions: Bool
    ) {
        if hasLeft { return }
        if losesTransactions {
            logger.warning(
                """
                this node discards committed writes that the leader lacks; its old files will be in \
                aviary-detached (docs/operations/disks.md)
                """)
        }
        let bytes = replica?.receivedBytes ?? 0
        storage.installReceived(
            bytes: bytes, digest: digest.map { SnapshotDigest(zxid: zxid, digest: $0) }, ends,
            losesTransactions: losesTransactions
        ) { [shared] result in
            shared.post { loop, replica in
                switch result {
                case .success: replica.step(.snapshotInstalled, now: loop.now)
                case .failure(let error):
                    loop.storageFailed(
                        error, "the leader's state cannot be written", needing: bytes)
                }
            }
        }
    }

    private func restart(because reason: String) {
        guard !hasLeft, !isStopping else { return }
        hasLeft = true
        logger.notice("\(reason): this node restarts from its disk")
        desk.restartNow()
    }

    var isHistoryFull: Bool { storage.history.isFull }

    var isSavingSnapshot: Bool { storage.snapshots.isWriting }

    func saveSnapshot(of view: DataTree, _ ends: EpochEnds) {
        if hasLeft { return }
        // A snapshot also begins a new log file, which must not be created in another folder.
        store("no snapshot can be written") { () throws(StorageError) in
            try storage.directory.markers.checkInPlace()
        }
        if hasLeft { return }
        storage.saveSnapshot(of: view, ends, awaited: replica?.peer.oldestAwaited)
    }

    func changed(_ status: Status) {
        var line = "\(status.role) in \(status.phase), epoch \(status.epoch)"
        if let leader = status.leader, status.role != .leading { line += ", leader \(leader)" }
        if status.isSynchronized, let way = status.synchronizedBy {
            line += ", synchronized by \(way.rawValue.uppercased())"
        }
        logger.info("\(line)")
        // This waits for a leader, because until then a restore may be a mistake.
        if status.isSynchronized, !hasLeft, exchange(&hasOutdatedMembers, with: false),
            let known = replica?.peer.state.memberships
        {
            saveMembers(known.committed, known.announced)
        }
        if let hold = status.hold {
            logger.critical("held: \(hold.explanation)")
            // Another machine may have this node's number now, and needs the place of these
            // connections.
            if case .otherEnsemble = hold { election?.disconnect() }
            if let history = replica?.peer.state.history {
                desk.report(hold, through: history.knownCommitted)
            }
        }
        publishStatus(now)
        companion?.statusChanged()
    }

    /// Ends a batch: writes its transactions, sends its packets, and reports that the batch has
    /// ended.
    func flush() {
        // A leader does not sync on this thread. During the sync, the followers' acknowledgements
        // arrive, and this thread must handle them.
        let writesAtOnce = storage.mayWriteAtOnce && replica?.status.role != .leading
        if !hasLeft {
            if !writesAtOnce { storage.flushAppends() }
            listener.flush()
            leaderConnection?.flush()
        }
        shared.batchListener.batchEnded()
        companion?.flush()
        if !hasLeft, writesAtOnce { storage.writeAppends() }
    }

    var wallClock: Int64 { Node.wallClock }
}

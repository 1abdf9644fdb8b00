import ClientProtocol
import Jute
import Node
import Replica
import Storage
import Zab
import ZnodeTree

extension SimulatedNode: ReplicaEnvironment {
    func perform(_ effect: Effect) {
        switch effect {
        case .listen:
            isListening = acts()
        case .stopListening:
            isListening = false
        case .disconnectFromLeader:
            if let uplink, acts() { world.hangUp(uplink, from: id) }
            uplink = nil
            dials += 1
        case .close(let learner, let reason):
            world.note("\(id) closes connection \(learner): \(reason)")
            if acts() { world.hangUp(learner, from: id) }
        case .roleEnded(let ending):
            world.note("\(id) leaves its role: \(ending.reason)")
            if ending.successor == id { world.count(.leadershipHandedOver) }
        case .metStranger(let server, _):
            world.metStranger(id, server)
        case .metOutsider(let server):
            preconditionFailure("\(id) takes member \(server) for an outsider")
        case .awaitsEmptyVoters, .membersChanged:
            break
        case .beginSnapshot, .discardSnapshot:
            received = []
        default:
            if acts() { act(effect) }
        }
    }

    private func act(_ effect: Effect) {
        switch effect {
        case .notify(let notification, let peer):
            world.notify(notification, from: id, to: peer)
        case .connect(let leader):
            if replica?.peer.state.memberships?.servers.contains(where: { $0.id == leader })
                == false
            {
                world.fail("\(id) does not know the address of its leader \(leader)")
            }
            world.dial(leader, from: self)
        case .sendToLeader(let packet):
            sendToLeader(packet)
        case .send(let packet, let learner):
            world.sendToLearner(packet, on: learner)
        case .sendSnapshot(let learner, let data):
            if let replica { sendSnapshot(of: replica.served.view(), data: data, to: learner) }
        case .awaitLearner(let learner):
            let life = life
            world.after(world.delay(world.faults.delay)) { [self] in
                tell(life, .learnerReady(learner))
            }
        case .saveAcceptedEpoch(let epoch):
            storing { () throws(StorageError) in try epochs?.setAccepted(epoch) }
        case .saveCurrentEpoch(let epoch):
            let isDone = storing { () throws(StorageError) in try epochs?.setCurrent(epoch) }
            if isDone { entered(epoch) }
        case .saveLoss(let zxid):
            saveLoss(through: zxid)
        case .saveMembers(let committed, let announced):
            world.committed(committed, at: self)
            storing { () throws(StorageError) in
                try directory?.markers.save(
                    committed: committed, announced: announced, own: world.configuredMembers[id],
                    hasLines: true)
            }
        case .trustHistory:
            trustHistory()
        case .append(let proposal, let generation):
            world.logged(proposal, at: self)
            unwritten.append(
                (proposal, generation))
            writeSoon()
        case .readLog(let zxid, let learner):
            readLog(after: zxid, for: learner)
        case .restart(let reason):
            world.note("\(id) starts anew: \(reason)")
            startAnew()
        default:
            preconditionFailure("the replica does this itself")
        }
    }

    private func sendToLeader(_ packet: QuorumPacket) {
        guard let uplink else { return }
        // An ACKEPOCH with the epoch -1 is not a promise to the leader, so its zxid is not checked.
        let promisesNothing = packet.data?.starts(with: [0xFF, 0xFF, 0xFF, 0xFF]) ?? false
        if packet.kind == .ackEpoch, !promisesNothing, packet.zxid < end.zxid {
            world.fail("\(id) reports only \(packet.zxid), but has acknowledged \(end.zxid)")
        }
        world.sendToLeader(packet, on: uplink)
    }

    private func sendSnapshot(of view: DataTree, data: [UInt8]?, to learner: LearnerConnection) {
        let digest = Identity(scheme: "digest", id: hexadecimal(view.digest))
        world.sendToLearner(
            QuorumPacket(.snap, zxid: view.lastApplied, data: data, identities: [digest]),
            on: learner)
        var serializer = SnapshotSerializer(view: view)
        var chunks: [[UInt8]] = []
        while let chunk = serializer.next(maxBytes: 128) { chunks.append(chunk) }
        let duration = world.faults.transfer / 2 + world.delay(world.faults.transfer / 2)
        if duration > 20_000 { world.count(.stateTransferWasLong) }
        transfers += 1
        sendNext(chunks[...], every: min(5_000, duration / Int64(chunks.count)), to: learner, life)
    }

    /// Sends the rest of a state in pieces, so that clients can write while a large state is sent.
    private func sendNext(
        _ chunks: ArraySlice<[UInt8]>, every interval: Int64, to learner: LearnerConnection,
        _ life: Int
    ) {
        world.after(interval) { [self] in
            take(life) { [self] replica, now in
                guard let chunk = chunks.first else {
                    transfers -= 1
                    world.sendToLearner(on: learner) {
                        $0.finishSnapshot(now: $1)
                    }
                    return replica.step(.learnerReady(learner), now: now)
                }
                world.sendToLearner(on: learner) {
                    $0.receiveSnapshot(chunk, now: $1)
                }
                replica.step(.learnerProgressed(learner), now: now)
                sendNext(chunks.dropFirst(), every: interval, to: learner, life)
            }
        }
    }

    // MARK: Disk

    private func saveLoss(through zxid: Zxid) {
        guard let epoch = replica?.peer.state.currentEpoch else { return }
        let isStored = storing { () throws(StorageError) in
            try directory?.markers.noteLoss(.through(zxid))
        }
        // If the disk has failed, the loss is not recorded. If the power has failed, only the next
        // start shows whether the loss is recorded.
        guard isStored || isDying else { return }
        set(.mayHaveLost(bound: Bound(epoch: max(epoch, zxid.epoch), zxid: zxid)))
    }

    private func trustHistory() {
        guard storing({ () throws(StorageError) in try directory?.clearLoss() }) else { return }
        world.count(integrity == .empty ? .emptyDiskTrusted : .lossMadeGood)
        guard let state = replica?.peer.state else { return }
        if startedAfterCommits, state.history.lastLogged == .zero {
            world.fail("\(id) votes with an empty disk, although the ensemble has transactions")
        }
        trust(state)
    }

    func truncateLog(after zxid: Zxid) -> TruncationOutcome {
        var outcome = TruncationOutcome.needsSnapshot
        guard acts() else { return outcome }
        drain()
        willCut(after: zxid)
        storing { () throws(StorageError) in
            guard let directory, var log = log.take() else { return }
            outcome = try directory.truncate(to: zxid, &log)
            self.log = consume log
        }
        return outcome
    }

    private func readLog(after zxid: Zxid, for learner: LearnerConnection) {
        guard let directory, let history = replica?.peer.state.history else { return }
        world.count(.logReadForLearner)
        var found: [Proposal] = []
        do throws(StorageError) {
            var reader = try LogReader(
                directory, after: zxid, through: min(history.durable, history.lastCommitted))
            while found.count < 7, let record = try reader.next() {
                found.append(Proposal(zxid: record.zxid, payload: record.payload))
            }
        } catch {
            // Continue with what was read before the error.
            world.note("\(id) cannot read its log after \(zxid): \(error)")
        }
        let (proposals, life) = (found, life)
        world.after(world.delay(20)) { [self] in
            tell(life, .logRead(proposals, for: learner))
        }
    }

    func applied(_ result: TxnResult) {
        log?.noteCommitted(result.zxid)
        serve(result)
    }

    func replacedState(through zxid: Zxid, insteadOf former: FormerState) {
        serveReplacedState()
    }

    func receive(_ chunk: [UInt8]) { received += chunk }

    func installReceived(
        _ zxid: Zxid, digest: UInt64?, _ ends: EpochEnds, losesTransactions: Bool
    ) {
        guard acts() else { return }
        if losesTransactions { world.fail("\(id) loses committed transactions") }
        drain()
        installation = (zxid, digest, ends)
        let life = life
        world.after(world.delay(20)) { [self] in finishInstallation(life) }
    }

    var isHistoryFull: Bool { false }

    var isSavingSnapshot: Bool { snapshot != nil }

    func saveSnapshot(of view: DataTree, _ ends: EpochEnds) {
        if hasUnservedState { world.fail("\(id) writes the state that a leader's has replaced") }
        guard acts() else { return }
        if let replica, view.lastApplied < replica.peer.state.history.lastCommitted {
            world.count(.snapshotOfEarlierState)
        }
        guard storing({ () throws(StorageError) in try log?.roll() }) else { return }
        snapshot = (view, ends, replica?.peer.oldestAwaited)
        let life = life
        world.after(world.delay(min(1_500, world.faults.transfer))) { [self] in
            if life == self.life, isRunning { finishSnapshot() }
        }
    }

    // MARK: Others

    func changed(_ status: Status) {
        world.changed(status, at: self)
        port?.updateMode(now: world.now)
    }

    func announce(_ session: SessionID) {}

    /// Work takes no virtual time.
    func beginLongWork() {}
    func continueWork() {}

    var wallClock: Int64 { 1_700_000_000_000 + world.now }
}

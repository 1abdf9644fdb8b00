import DequeModule
package import Jute
package import Zab
import ZnodeTree

extension Replica {
    func perform(_ effect: Effect, _ now: Milliseconds) {
        switch effect {
        case .notify, .saveAcceptedEpoch, .saveCurrentEpoch, .saveLoss, .trustHistory, .append,
            .connect, .sendToLeader, .disconnectFromLeader, .restart, .listen, .stopListening,
            .send, .sendSnapshot, .awaitLearner, .readLog, .close, .metStranger, .metOutsider,
            .awaitsEmptyVoters, .saveMembers, .membersChanged:
            environment.perform(effect)
        case .drainLog:
            // If the log cannot be written, the protocol must not get the input `drained`.
            // Otherwise, the only voter of an ensemble would commit transactions that are not on
            // its disk.
            if environment.drainLog() { peer.step(.drained, now: now) }
        case .truncateLog(let zxid):
            peer.step(.truncated(environment.truncateLog(after: zxid)), now: now)
        case .answerPing(let packet):
            answerPing(packet, now)
        case .beginSnapshot(let zxid, let isExact, let digest):
            loader = SnapshotLoader(options: served.read { $0.options })
            (stagedZxid, isStagedExact, stagedDigest) = (zxid, isExact, digest)
            receivedBytes = 0
            environment.perform(effect)
        case .installSnapshot(let zxid, let ends, let losesTransactions):
            environment.installReceived(
                zxid, digest: isStagedExact ? staged.map(\.digest) : nil, ends,
                losesTransactions: losesTransactions)
        case .serveSnapshot:
            serveStaged()
        case .discardSnapshot:
            (loader, staged, receivedBytes) = (nil, nil, nil)
            environment.perform(effect)
        case .revalidated(let session, let valid):
            revalidated(session, valid: valid, now)
        case .sessionMoved(let session):
            sessionLeft(session)
        case .synced(let zxid):
            if !reads.syncs.isEmpty { confirmed(reads.syncs.removeFirst(), through: zxid) }
        case .forwarded(let request, let identities, let learner):
            propose(request, identities, from: learner, now)
        case .revalidate(let touch, let takesOver, let learner):
            revalidate(touch, takesOver: takesOver, for: learner, now)
        case .touched(let touches):
            for touch in touches {
                tracker.touch(touch.session, timeoutMs: touch.timeoutMs, now: now)
            }
        case .readConfirmed(let token, let zxid):
            confirmed(token, through: zxid)
        case .readsAbandoned:
            reads.abandonRounds()
        case .deliver(let proposal):
            deliver(proposal, now)
        case .changed(let status):
            changed(status, now)
        case .roleEnded:
            environment.perform(effect)
            // The name of the ensemble may be in a transaction that this node has logged but not
            // applied.
            learnLoggedLineage()
        }
    }

    // MARK: Delivery

    /// The transaction of a committed proposal. If this node has prepared it as the leader, it is
    /// not decoded again.
    private func record(of proposal: Proposal) -> TxnRecord {
        while let record = prepared.popFirst() {
            guard record.header.zxid == proposal.zxid else { continue }
            assert(record.payload == proposal.payload)
            return record
        }
        do throws(JuteError) {
            return try TxnRecord(payload: proposal.payload)
        } catch {
            // A quorum has logged a transaction that cannot be read. The process must end here. If
            // it skipped the transaction, its state would differ from the state of other nodes.
            preconditionFailure("committed transaction \(proposal.zxid) cannot be read: \(error)")
        }
    }

    private func deliver(_ proposal: Proposal, _ now: Milliseconds) {
        let record = record(of: proposal)
        if staged != nil {
            _ = staged?.apply(record)
            return
        }
        if record.header.type == .closeSession { expectWork(closing: record.header.session) }
        let result = served.write { $0.apply(record) { environment.continueWork() } }
        counters.committed += 1
        if let matches = result.digestMatches { compared(matches, at: proposal.zxid, now) }
        environment.applied(result)
        if result.hasChanged(SystemPath.lineage) { learnLineage() }
        preparer.applied(through: proposal.zxid)
        if result.header.type == .multi, extraBytes < options.extraBytes { agreeOnSizes() }
        expiries?.applied(result, to: served)
        sessionsApplied(record, now)
        answer(result, now)
        appliedReads()
        snapshots.applied(proposal.payload)
        snapshotIfDue()
    }

    /// Called when the served tree was compared with the digest in a transaction.
    private func compared(_ matches: Bool, at zxid: Zxid, _ now: Milliseconds) {
        let isFirstOfEpoch = zxid.epoch > exchange(&comparedEpoch, with: zxid.epoch)
        guard !matches, zxid > exactAfter else { return }
        counters.digestMismatches += 1
        counters.unrepairedMismatches += 1
        // A ZooKeeper leader may send a DIFF from log files that lack an epoch (ZOOKEEPER-2846).
        // Only the first digest of the next epoch shows this, because a new leader computes it from
        // its whole tree. Other digests of ZooKeeper are sometimes wrong.
        let learner = peer.status
        guard isFirstOfEpoch, counters.unrepairedMismatches == 1, !status.isSynchronized,
            learner.synchronizedBy != nil, !learner.isLedByAviary
        else { return }
        distrust("the leader's DIFF lacks transactions before \(zxid)", now: now)
    }

    /// Tells the protocol the name of the ensemble, from the served tree.
    func learnLineage() {
        if let lineage = served.lineage { learn(lineage, isCommitted: true) }
    }

    private func learn(_ lineage: Lineage, isCommitted: Bool) {
        peer.know(
            lineage.ensemble, replacing: lineage.replaced,
            restoredAt: lineage.discarded.last?.base, isCommitted: isCommitted)
    }

    /// Looks for the name of the ensemble in the transactions that are logged but not applied. Does
    /// nothing if the served tree already has the name. At the first start with a log of ZooKeeper,
    /// no transaction after the snapshot is applied, because the node does not know which of them
    /// are committed.
    func learnLoggedLineage() {
        guard served.lineage == nil, peer.state.history.hasUncommitted else { return }
        var tree = served.view()
        do throws(JuteError) {
            for proposal in peer.state.history.tail {
                _ = tree.apply(try TxnRecord(payload: proposal.payload))
            }
        } catch {
            // One transaction cannot be read. This node can never apply it or a later one, so only
            // the earlier ones count.
        }
        guard let lineage = Lineage(in: tree), let stat = tree.stat(of: SystemPath.lineage) else {
            return
        }
        learn(lineage, isCommitted: stat.mzxid <= peer.state.history.knownCommitted)
    }

    func appliedReads() {
        reads.applied(through: served.read { $0.lastApplied })
    }

    /// The size of the transactions that were applied after the last snapshot began.
    package var bytesSinceSnapshot: Int { snapshots.since.bytes }

    /// Requests a snapshot. It is written as soon as this node's own disk has all of the served
    /// state.
    package func requestSnapshot() {
        snapshots.demand()
        // The snapshot must have all transactions that were committed before the request.
        dueState = nil
        snapshotIfDue()
    }

    /// Writes a snapshot if one is due, and if this node's own disk has all transactions that the
    /// snapshot contains.
    ///
    /// The other servers may commit transactions faster than this node's disk syncs them. Then the
    /// disk never has all of the served state. So the node keeps a copy of the state when the
    /// snapshot becomes due. It writes this copy as soon as the disk has all of its transactions.
    func snapshotIfDue() {
        // While `staged` waits to be served, the disk already has the leader's state. A snapshot of
        // the old state would replace the leader's state there.
        guard snapshots.isDue, staged == nil, !environment.isSavingSnapshot else { return }
        let state = dueState ?? (served.view(), peer.state.history.ends)
        guard peer.state.history.durable >= state.tree.lastApplied else { return dueState = state }
        restartSnapshots()
        environment.saveSnapshot(of: withMembersOfDisk(state.tree), state.ends)
    }

    /// Begins to count the transactions for the next snapshot. Called when a snapshot with all of
    /// the served state is on the disk or will soon be there.
    private func restartSnapshots() {
        dueState = nil
        snapshots.restart(znodes: served.read { $0.nodeCount }, using: &random)
    }

    // MARK: Inputs of the protocol

    /// Tells the protocol what has happened, and performs the effects.
    package func step(_ input: Input, now: Milliseconds) {
        if case .notification(let message, let sender) = input {
            kinds.heard(message, from: sender, applied: served.read { $0.lastApplied })
        }
        peer.step(input, now: now)
        settle(now)
    }

    package func logged(through zxid: Zxid, generation: Int, now: Milliseconds) {
        step(.logged(through: zxid, generation: generation), now: now)
        snapshotIfDue()
    }

    /// Called when the served state differs from the state of a quorum at the same zxid.
    package func distrust(_ reason: String, now: Milliseconds) {
        counters.repairs += 1
        isDistrusted = true
        step(.distrust(reason: reason), now: now)
    }

    // MARK: A state from the leader

    /// Reads the next bytes of the leader's state.
    ///
    /// - Parameters:
    ///   - chunk: The bytes. The last chunk may also contain bytes that come after the state.
    ///   - now: The present time.
    /// - Returns: How many bytes of the chunk come after the state; nil if the state is not
    ///   complete yet.
    @discardableResult
    package func receiveSnapshot(_ chunk: [UInt8], now: Milliseconds) -> Int? {
        guard loader != nil else { return nil }
        var unused: Int?
        do {
            if case .complete(let count)? = try loader?.consume(chunk) { unused = count }
            let state = unused.map { Array(chunk.dropLast($0)) } ?? chunk
            receivedBytes = (receivedBytes ?? 0) + state.count
            environment.receive(state)
            peer.step(.leaderHeard, now: now)
        } catch {
            loader = nil
            peer.step(
                .snapshotFailed(reason: "the leader's state cannot be read: \(error)"), now: now)
        }
        settle(now)
        return unused
    }

    package func finishSnapshot(now: Milliseconds) {
        guard let complete = loader.take() else { return }
        do {
            let state = try complete.finish(lastApplied: stagedZxid)
            // If a bit of the state has flipped in the leader's memory or in the network, this node
            // must not take over the wrong state. This node waits until the leader closes the
            // connection, and only then tries again. Without this pause, the leader would send its
            // state all the time.
            if let stagedDigest, state.digest != stagedDigest { return }
            counters.snapshotsReceived += 1
            if let own = served.lineage, !own.mayInclude(state), !isOlderThanName(state) {
                peer.step(.hold(.otherEnsemble(Lineage(in: state)?.ensemble)), now: now)
            } else {
                staged = state
                if let members = Membership(in: state) {
                    isStagedExact ? peer.know(committed: members) : peer.know(announced: members)
                }
                peer.step(.snapshotReceived, now: now)
            }
        } catch {
            peer.step(
                .snapshotFailed(reason: "the leader's state is not complete: \(error)"), now: now)
        }
        settle(now)
    }

    /// Whether a leader's state is from the time before the ensemble got its name. A new leader may
    /// not know yet whether its last transactions are committed. It sends them after its state, and
    /// one of them may contain the name.
    private func isOlderThanName(_ state: DataTree) -> Bool {
        guard state.find(SystemPath.lineage) == nil else { return false }
        return served.read { $0.stat(of: SystemPath.lineage).map { state.lastApplied < $0.czxid } }
            ?? false
    }

    private func serveStaged() {
        guard var state = staged.take() else { return }
        (receivedBytes, stateAtStart) = (nil, nil)
        setConfig(in: &state)
        let zxid = state.lastApplied
        let isSame = served.read { $0.lastApplied == zxid && $0.digest == state.digest }
        served.write { $0 = state }
        hidePendingWrites()
        keySweep.forgetAges()
        counters.unrepairedMismatches = 0
        learnLineage()
        environment.replacedState(
            through: zxid, insteadOf: isDistrusted ? .wrong : isSame ? .same : .other)
        isDistrusted = false
        // The state of a ZooKeeper leader is fuzzy, and the snapshot on the disk contains this
        // fuzzy state. So this node writes a new snapshot.
        let needsSnapshot = !isStagedExact || snapshots.isDemanded
        restartSnapshots()
        if needsSnapshot { requestSnapshot() }
    }
}

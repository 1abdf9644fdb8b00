package import Jute
package import Zab
import ZnodeTree

extension Replica {
    func perform(_ effect: Effect, _ now: Milliseconds) {
        switch effect {
        case .network(let effect): environment.perform(effect)
        case .disk(let effect): environment.perform(effect)
        case .replica(let effect): perform(effect, now)
        case .notice(let notice):
            environment.report(notice)
            // The name of the ensemble may be in a transaction that this node has logged but not
            // applied.
            if case .roleEnded = notice { consensus.loadLoggedLineage(from: served) }
        }
    }

    @inline(__always)
    private func perform(_ effect: ReplicaEffect, _ now: Milliseconds) {
        switch effect {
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
            incoming = IncomingState(
                zxid, isExact: isExact, digest: digest, options: served.read { $0.options })
            environment.beginReceivingState(zxid)
        case .installSnapshot(let zxid, let ends, let losesTransactions):
            environment.installReceivedState(
                zxid, digest: incoming?.exactDigest, ends,
                losesTransactions: losesTransactions)
        case .serveSnapshot:
            serveStagedState()
        case .discardSnapshot:
            incoming = nil
            environment.discardReceivedState()
        case .revalidated(let session, let valid):
            revalidated(session, valid: valid)
        case .sessionMoved(let session):
            sessionMovedAway(session)
        case .synced(let zxid):
            if !reads.syncs.isEmpty { readsConfirmed(reads.syncs.removeFirst(), through: zxid) }
        case .forwarded(let request, let identities, let learner):
            leadership?.propose(request, identities: identities, from: learner, now: now)
        case .revalidate(let touch, let takesOver, let learner):
            revalidate(touch, takesOver: takesOver, for: learner, now)
        case .touched(let touches):
            for touch in touches {
                leadership?.renew(touch.session, for: touch.timeoutMs, now: now)
            }
        case .readConfirmed(let token, let zxid):
            readsConfirmed(token, through: zxid)
        case .readsAbandoned:
            reads.abandonRounds()
        case .deliver(let proposal):
            deliver(proposal, now)
        case .changed(let status):
            statusChanged(status, now)
        }
    }

    // MARK: Delivery

    /// The transaction of a committed proposal. If this node has prepared it as the leader, it is
    /// not decoded again.
    private func record(of proposal: Proposal) -> TxnRecord {
        if let record = leadership?.takeRecord(of: proposal) { return record }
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
        if incoming?.apply(record) == true { return }
        if record.header.type == .closeSession {
            environment.expectWork(closing: record.header.session, in: served)
        }
        let result = served.apply(record) { environment.continueWork() }
        counted.committed += 1
        if let matches = result.digestMatches,
            digests.suggestsGap(matches: matches, at: proposal.zxid),
            !status.isSynchronized, peer.status.synchronizedBy != nil, !peer.status.isLedByAviary
        {
            distrust("the leader's DIFF lacks transactions before \(proposal.zxid)", now: now)
        }
        environment.applied(result)
        if result.hasChanged(SystemPath.lineage) { consensus.loadLineage(from: served) }
        leadership?.applied(result)
        if result.header.type == .multi {
            // An announcement that this node only catches up on may be older than a doubt.
            if status.isSynchronized,
                result.changes.last?.path.isAtOrBelow(SystemPath.members) == true
            {
                kinds.confirmAnnouncedMembers(in: served.view())
            }
            if extraBytes < options.extraBytes { updateRecordSizeLimit() }
        }
        updateSessions(record, now)
        answerWrite(result, now)
        releaseAppliedReads()
        snapshots.applied(proposal.payload)
        snapshotIfDue()
    }

    /// The size of the transactions that were applied after the last snapshot began.
    package var bytesSinceSnapshot: Int { snapshots.bytesSinceSnapshot }

    /// Requests a snapshot. It is written as soon as this node's own disk has all of the served
    /// state.
    @export(interface)
    package func requestSnapshot() {
        snapshots.requestSnapshot()
        snapshotIfDue()
    }

    func snapshotIfDue() {
        // While a staged state waits to be served, the disk already has it. A snapshot of the old
        // state would replace it there.
        guard snapshots.isDue, incoming?.staged == nil, !environment.isSavingSnapshot,
            case (var tree, let ends)? = snapshots.takeStateToSave(
                served, peer.state.log, using: &random)
        else { return }
        if !status.isSynchronized {
            tree = snapshots.withMembersOfDisk(tree, time: environment.wallClock)
        }
        environment.saveSnapshot(of: tree, ends)
    }

    // MARK: Inputs of the protocol

    /// Tells the protocol what has happened, and performs the effects.
    @export(interface)
    package func step(_ input: Input, now: Milliseconds) {
        if case .notification(let message, let sender) = input {
            kinds.recordKind(message, from: sender, applied: served.read { $0.lastApplied })
        }
        peer.step(input, now: now)
        performPendingEffects(now)
    }

    @export(interface)
    package func logged(through zxid: Zxid, generation: Int, now: Milliseconds) {
        step(.logged(through: zxid, generation: generation), now: now)
        snapshotIfDue()
    }

    /// Called when the served state differs from the state of a quorum at the same zxid.
    @export(interface)
    package func distrust(_ reason: String, now: Milliseconds) {
        counted.repairs += 1
        digests.distrust()
        step(.distrust(reason: reason), now: now)
    }

    /// See `Leadership.handOver`. Returns false if this server does not lead.
    @export(interface)
    package func handOver(to wanted: PeerID?, now: Milliseconds) -> Bool {
        defer { performPendingEffects(now) }
        return leadership?.handOver(to: wanted, now) ?? false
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
    @export(interface)
    package func receiveSnapshot(_ chunk: [UInt8], now: Milliseconds) -> Int? {
        defer { performPendingEffects(now) }
        do {
            guard let (own, unused) = try incoming?.consume(chunk) else { return nil }
            environment.receiveStateChunk(own)
            peer.step(.leaderHeard, now: now)
            return unused
        } catch {
            peer.step(
                .snapshotFailed(reason: "the leader's state cannot be read: \(error)"), now: now)
            return nil
        }
    }

    @export(interface)
    package func finishSnapshot(now: Milliseconds) {
        do {
            guard let input = try incoming?.finish(replacing: served, consensus) else { return }
            counted.snapshotsReceived += 1
            step(input, now: now)
        } catch {
            step(.snapshotFailed(reason: "the leader's state is not complete: \(error)"), now: now)
        }
    }

    private func serveStagedState() {
        guard var state = incoming?.staged, let wasExact = incoming.take()?.isExact else { return }
        consensus.setConfig(in: &state, time: environment.wallClock)
        let zxid = state.lastApplied
        let isSame = served.read { $0.lastApplied == zxid && $0.digest == state.digest }
        served.write { $0 = state }
        writes.markOutcomesUnknown()
        keySweep.resetAges()
        consensus.loadLineage(from: served)
        environment.replacedState(
            through: zxid, insteadOf: digests.isDistrusted ? .wrong : isSame ? .same : .other)
        digests.stateWasReplaced()
        snapshots.replaced(by: state, wasExact: wasExact, using: &random)
        snapshotIfDue()
    }

}

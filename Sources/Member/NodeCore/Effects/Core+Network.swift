package import Jute
import Logging
import Replica
import Storage
package import Zab
import ZnodeTree

extension Core {
    // MARK: What arrives

    /// Called for each election message of a configured member.
    package func heard(from server: PeerID) { statusBuilder.heard(server: server, at: now) }

    /// Publishes the status immediately, so that the other members learn quickly of the loss.
    package func didLoseConnection(_ server: PeerID) {
        publishStatus()
        step(.lost(server))
    }

    /// The caller calls `beginBatch` after the last packet that it has.
    package func receive(_ packet: QuorumPacket, from learner: LearnerConnection) {
        if packet.kind == .followerInfo || packet.kind == .observerInfo,
            !admits(learner, after: packet)
        {
            links.close(learner)
            return learnerDidClose(learner)
        }
        let now = now
        statusBuilder.heard(learner: learner, at: now)
        sendHeartbeatsIfBusy(now)
        replica?.step(.fromLearner(packet, learner), now: now)
    }

    package func learnerDidClose(_ learner: LearnerConnection) {
        statusBuilder.heard(learner: learner, at: nil)
        step(.learnerClosed(learner))
    }

    /// The caller calls `pauseLeaderIfBehind` after the last packet that it has.
    package func receiveFromLeader(_ packet: QuorumPacket) {
        let now = now
        statusBuilder.heardLeader(at: now)
        // The answer to a PING lists the sessions that clients have used. Jobs that renew sessions
        // may still wait, so all jobs are run first.
        if packet.kind == .ping { host.runPostedJobs() }
        replica?.step(.fromLeader(packet), now: now)
    }

    /// Stops reading from the leader until enough of the received data are on the disk. Otherwise
    /// these data would fill the memory, or the log would fill the disk.
    package func pauseLeaderIfBehind() {
        beginBatch()
        guard storage.isBehind, !links.isLeaderPaused else { return }
        links.isLeaderPaused = true
        schedule(after: 10) { $0.resumeLeaderIfCaughtUp() }
    }

    private func resumeLeaderIfCaughtUp() {
        guard links.isLeaderPaused, participation.isActive else { return }
        if storage.hasCaughtUp { return links.isLeaderPaused = false }
        step(.leaderUnread)
        schedule(after: 10) { $0.resumeLeaderIfCaughtUp() }
    }

    // MARK: Effects

    package func perform(_ effect: NetworkEffect) {
        switch effect {
        case .disconnectFromLeader: links.disconnectFromLeader()
        case .stopListening: links.stopListening()
        case .close(let learner, let reason):
            logger.info("closing learner's connection \(learner): \(reason)")
            statusBuilder.heard(learner: learner, at: nil)
            links.close(learner)
        case .membersChanged(let servers): membersChanged(servers)
        // A node that has left the ensemble sends nothing more.
        case _ where !participation.isActive: break
        case .notify(var notification, let peer):
            notification.obeysAccessList = true
            links.notify(notification, to: peer)
        case .connect(let leader):
            statusBuilder.heardLeader(at: nil)
            links.connect(to: leader)
        case .sendToLeader(let packet): links.sendToLeader(packet)
        case .listen: links.listen()
        case .send(let packet, let learner): links.send(packet, to: learner)
        case .sendSnapshot(let learner, let data): sendSnapshot(data, to: learner)
        case .awaitLearner(let learner): links.awaitLearner(learner)
        }
    }

    package func report(_ notice: Notice) {
        if case .roleEnded(let ending) = notice, let leader = ending.silentLeader {
            statusBuilder.didAbandon(leader: leader, now: now)
        }
        if case .roleEnded(let ending) = notice, let successor = ending.successor {
            statusBuilder.leaderFailures.noteHandover(to: successor)
        }
        let address =
            if case .metOutsider(let server) = notice { links.drop(server) } else { String?.none }
        operatorLog.report(notice, address: address, now: now)
    }

    private func sendSnapshot(_ data: [UInt8]?, to learner: LearnerConnection) {
        let view = served.view()
        var serializer = SnapshotSerializer(view: view)
        let digest = Identity(scheme: "digest", id: hexadecimal(view.digest))
        let header = QuorumPacket(
            .snap, zxid: view.lastApplied, data: data, identities: [digest])
        logger.info("sending the whole state at \(view.lastApplied) on connection \(learner)")
        checkForCorruption(of: view)
        var toldAt = now
        links.sendState(header, to: learner) { [unowned self] in
            let chunk = serializer.next(maxBytes: settings.pieceBytes.state)
            if chunk == nil || now - toldAt > 500 {
                toldAt = now
                schedule { core in
                    core.step(.learnerProgressed(learner))
                    if chunk == nil { core.perform(.awaitLearner(learner)) }
                }
            }
            return chunk
        }
    }

    /// Checks whether the state that this leader sends is damaged in memory. The learner would
    /// refuse such a state. So this node restarts, because its disk has the right state.
    private func checkForCorruption(of view: DataTree) {
        threads.makeQueue(.memoryCheck).run { [recoveryCoordinator] in
            if view.recomputedDigest() == view.digest { return }
            recoveryCoordinator.warn(
                "the state in memory is damaged: restarting with the state on the disk")
            recoveryCoordinator.restartNow()
        }
    }
}

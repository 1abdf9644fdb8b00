import Basics
package import Jute
package import Replica
package import Zab
package import ZnodeTree

extension Core: ReplicaEnvironment {
    package var wallClock: Int64 { threads.wallClock.milliseconds }

    package func applied(_ result: TxnResult) {
        expectWork(microseconds: 5 * result.changes.count)
        storage.log.setCommitted(result.zxid)
        if DigestLog.keepsDigest(at: result.zxid) {
            digests.add(result.zxid, served.read { $0.digest })
        }
        if result.hasChanged(SystemPath.secret, kind: .deleted) {
            served.wasSecretDeleted = true
            operatorLog.reportDeletedSecret()
        }
        diskMarkSchedule.note(result, now: threads.now)
        storage.history.applied(result)
        host.applied(result)
        service?.applied(result)
        if let folder = result.folderWithEndingCounter {
            operatorLog.reportEndingCounter(of: folder, now: now)
        }
        if let mixed = MixedQueue(joinedBy: result, in: served) {
            operatorLog.report(mixed, now: now)
        }
        sendHeartbeatsIfBusy(now)
    }

    package func replacedState(through zxid: Zxid, insteadOf former: ReplacedStateDifference) {
        digests.removeAll()
        if former != .same { storage.history.restart(at: zxid, wasWrong: former == .wrong) }
        host.replacedState(through: zxid)
        service?.stateReplaced()
    }

    package func statusChanged(_ status: Status) {
        operatorLog.report(status, now: now)
        saveKindOfLeader()
        // The tree does not change until the next leader is established.
        if status.role == .looking { step(.diskMarks(DiskMark.all(in: served.view()))) }
        if status.isSynchronized, let leader = status.leader {
            statusBuilder.leaderFailures.noteEstablished(leader, now: now)
        }
        // This waits for a leader, because until then a restore may be a mistake.
        if status.isSynchronized, participation.isActive,
            exchange(&hasOutdatedMembers, with: false),
            let known = replica?.peer.state.memberships
        {
            saveMembers(known.committed, known.announced)
        }
        if let hold = status.hold {
            // Another machine may have this node's number now, and needs the place of these
            // connections.
            if case .otherEnsemble = hold { links.dropElectionConnections() }
            if let log = replica?.peer.state.log {
                recoveryCoordinator.retainHeldState(served.view(), tail: log.tail)
                recoveryCoordinator.createReport(
                    hold, of: settings.id, through: log.knownCommitted)
            }
        }
        publishStatus()
        service?.statusChanged()
    }

    package func announceNode(_ session: SessionID) {
        announceNode(session, marking: served.read { $0.lastApplied })
    }

    /// No earlier disk has `mark`, because it is not older than the session. This disk must have it
    /// before the others hear of it.
    private func announceNode(_ session: SessionID, marking mark: Zxid) {
        guard let replica, participation.isActive else { return }
        guard replica.peer.state.log.durable >= mark else {
            return schedule(after: 10) {
                if $0.replica?.gatewaySession == session { $0.announceNode(session, marking: mark) }
            }
        }
        diskMark = mark
        announcer(for: replica, marking: mark).announce(session)
    }

    /// Lets the other voters recognize a copy of this disk from before now.
    func renewDiskMark() {
        guard let replica, participation.isActive,
            case let voters = replica.peer.state.ensemble.voters,
            voters.count > 1, voters.contains(settings.id)
        else { return }
        beginBatch()
        guard replica.status.isSynchronized, !replica.refusesGrowth else {
            return diskMarkSchedule.retry(now: now)
        }
        diskMark = min(served.read { $0.lastApplied }, replica.peer.state.log.durable)
        announcer(for: replica, marking: diskMark).renewMark()
    }

    private func announcer(for replica: Replica, marking mark: Zxid) -> NodeAnnouncer {
        NodeAnnouncer(
            ownPath: SystemPath.node(settings.id), record: SystemPath.member(settings.id),
            data: settings.announcement, mark: mark, link: replica.link, core: link,
            threads: threads)
    }
}

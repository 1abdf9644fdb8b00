import Jute

/// The kinds of events that are counted. A long run fails if one of them never happens, because
/// then the run has not tested it.
package enum CoverageEvent: Int, CaseIterable, Sendable {
    // Processes and machines.
    case processDied, processDiedInsideStep, processStoodStill
    case powerLost, powerLostInsideDiskOperation, powerLostEverywhere
    case processRestartedItself

    // The network.
    case partition, oneWayPartition, leaderCutOff, linkSlow, notificationLost, notificationRepeated
    case packetHeldBack, packetDamaged, connectionBrokenSilently

    // Disks.
    case diskFailed, diskFull, diskHung, logDrainedLate, diskRotted, diskEmptied, logLost,
        epochsLost
    case lossNoted, diskSetBack, logDiskSetBack
    case growthRefused, leaderResignedForSpace, cameBackWithSpace, leaderUnread, flagObeyed
    case stateDistrusted, strangeDisk, digestsWrong, outvotedStateRepaired

    // An operator's mistakes.
    case loneStartRefused, emptyVoterWaited, earlierDiskIgnored, lossOfCommitsHeld
    case distantVotersRefused, formerEnsembleIgnored, oldCopyIgnored
    case filesWrittenAgain, filesDeletedOnFullDisk, powerLostAfterDeletion

    // Synchronization, and recovery from losses.
    case leaderEstablished, broughtInLineByDiff, broughtInLineByTrunc, broughtInLineBySnap
    case logReadForLearner, stateTransferWasLong, boundedLossFound, unboundedLossFound
    case servedDuringCatchUp
    case lossMadeGood, emptyDiskTrusted, snapshotWritten, snapshotOfEarlierState, logPurged
    case realHistoryRead

    // Changes of the members and of the leader.
    case membersChanged, changeDisturbed, leadershipHandedOver, changesWentSmoothly
    case leaderStoppedDuringFaults, unfitSuccessorAvoided

    // Packets.
    case followerInfo, observerInfo, leaderInfo, ackEpoch, diff, trunc, snap, newLeader, upToDate
    case proposal, ack, commit, inform, ping, heartbeat, request, revalidate, sync

    // Clients.
    case writeAcknowledged, writeDenied, writeUnknown, clientGaveUp
    case copyRecognized, conditionHeld, conditionFailed, transactionCommitted, deletion
    case slotWriteAcknowledged, slotWriteCancelled, slotLost
    case sessionOpened, sessionClosed, sessionExpired, sessionMoved, sessionConfirmed
    case ephemeralCreated, ephemeralGoneWithSession
    case linearizableRead, localRead, localReadWithoutLeader
    case portRequestInOrder, portSessionResumed, portWatchFired
    case portOutlivedLeader, portWriteOutlivedLeader

    // Progress that is required after the disturbances.
    case bareQuorumWentOn, outsiderMeddled, portFiltered, allCameBack, sessionOutlivedPause
    case silentLeaderReplaced
    case leaderFailedBeforeDial, leaderFailedInDiscovery, leaderFailedInSynchronization
    case leaderFailedInTransfer, leaderFailedInBroadcast
    case slowDisksGotLeader, slowPromiseAwaited, leaderOutlivedPauseOfAll, stalledTransferEnded
    case oneElectionInRegions, leaderStoppedInRegions, lossyLeaderReplaced, furtherLeaderLostPackets
    case failingLeadersReplaced

    /// The case's name as words.
    package var text: String {
        "\(self)".reduce(into: "") { text, character in
            text += character.isUppercase ? " \(character.lowercased())" : "\(character)"
        }
    }

    /// Nil for packets that only ZooKeeper servers send.
    init?(_ kind: QuorumPacket.Kind) {
        switch kind {
        case .followerInfo: self = .followerInfo
        case .observerInfo: self = .observerInfo
        case .leaderInfo: self = .leaderInfo
        case .ackEpoch: self = .ackEpoch
        case .diff: self = .diff
        case .trunc: self = .trunc
        case .snap: self = .snap
        case .newLeader: self = .newLeader
        case .upToDate: self = .upToDate
        case .proposal: self = .proposal
        case .ack: self = .ack
        case .commit: self = .commit
        case .inform: self = .inform
        case .ping: self = .ping
        case .heartbeat: self = .heartbeat
        case .request: self = .request
        case .revalidate: self = .revalidate
        case .sync: self = .sync
        default: return nil
        }
    }
}

/// How often each kind of event has happened.
package struct CoverageCounts: Equatable, Sendable {
    private var counts = [Int](repeating: 0, count: CoverageEvent.allCases.count)

    package init() {}

    package subscript(coverageEvent: CoverageEvent) -> Int {
        get { counts[coverageEvent.rawValue] }
        set { counts[coverageEvent.rawValue] = newValue }
    }

    package static func += (left: inout CoverageCounts, right: CoverageCounts) {
        for coverageEvent in CoverageEvent.allCases { left[coverageEvent] += right[coverageEvent] }
    }
}

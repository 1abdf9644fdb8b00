import Jute
import Monitoring
import NodeCore
import Testing

@Suite struct LeaderObstacleTests {
    @Test(
        arguments: [
            ([], false, true, nil),
            ([.diskLow, .backupFailed], false, true, nil),
            ([.noSpace], false, true, .refusesWrites),
            ([.diskFailed], false, true, .refusesWrites),
            ([], true, true, .behind),
            ([.noSpace], false, false, .stopping),
        ] as [([Alarm], Bool, Bool, LeaderObstacle?)])
    func `a report shows what keeps a member from leading`(
        alarms: [Alarm], isBehind: Bool, answers: Bool, obstacle: LeaderObstacle?
    ) {
        #expect(
            LeaderObstacle(alarms: alarms, isLeftBehind: isBehind, stillAnswers: answers)
                == obstacle)
    }

    @Test(
        arguments: [
            ([:], []),
            ([2: .refusesWrites, 3: .behind], [2, 3]),
            ([1: .refusesWrites, 2: .refusesWrites], [1, 2]),
            ([1: .refusesWrites, 2: .refusesWrites, 3: .refusesWrites], []),
            ([1: .refusesWrites, 2: .refusesWrites, 3: .stopping], [1, 2, 3]),
            // An observer.
            ([4: .stopping], []),
        ] as [([PeerID: LeaderObstacle], Set<PeerID>)])
    func `a voter with an obstacle is unfit, unless all are full`(
        found: [PeerID: LeaderObstacle], unfit: Set<PeerID>
    ) {
        #expect(LeaderObstacles(found, voters: [1, 2, 3]).unfitVoters == unfit)
    }
}

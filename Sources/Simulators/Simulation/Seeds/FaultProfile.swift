import Storage

/// The faults and delays of one run. A rate of 10 means once in 10 cases. Times are in
/// milliseconds.
struct FaultProfile {
    /// The longest delay of a message.
    let delay: Int64
    /// The longest duration of a sync of the log.
    let syncDelay: Int64
    /// How often election messages are lost, and how often they arrive twice.
    let lossRate: Int
    let duplicationRate: Int
    /// The mean time between two disturbances.
    let disturbanceInterval: Int64
    /// The duration of the first part of the run, in which the disturbances happen.
    let chaosDuration: Int64
    /// How often a process ends between two effects of one step.
    let deathInStepRate: Int
    /// The longest time that it takes to send a leader's state to a learner. The shortest time is
    /// half of this.
    let transfer: Int64
    /// How many transactions a node keeps in memory, for learners that are behind.
    let recentTransactions: Int
    /// After how many transactions a node writes a snapshot.
    let snapshotInterval: Int
    /// Whether the disks of all servers are completely empty at first. Otherwise each disk contains
    /// a marker file. With this file, an operator allows a server to start without data.
    let beginsEmpty: Bool
    /// The longest pause of a client between two requests.
    let pause: Int64
    /// Whether the servers send heartbeats. Without them, a leader keeps its role much longer.
    let hasHeartbeats: Bool

    /// Where the data are. In every fifth run, the logs have their own disk.
    let directory: DataDirectory.Configuration
    /// Without a reserve, a full disk ends the process.
    let reserveBytes: Int
    /// See `NodeSettings.longLogBytes`.
    let longLogBytes: Int
    /// Otherwise the nodes have a `SimulatedHistory`.
    let hasRealHistory: Bool

    /// The time for the round trips and syncs of an election, a synchronization and a write.
    var failover: Int64 { 20 * delay + 6 * syncDelay }

    var folders: [String] { [directory.dataDirectory, directory.logDirectory].compactMap(\.self) }

    init(seed: UInt64, using random: inout SeededGenerator) {
        directory = .init(dataDirectory: "/data", logDirectory: seed % 5 == 2 ? "/logs" : nil)
        reserveBytes = seed % 3 == 0 ? 0 : 32 << 10
        longLogBytes = seed % 11 == 5 ? 10_000 : .max
        hasRealHistory = [5, 10, 16].contains(seed % 23)
        delay = .random(in: 1...40, using: &random)
        syncDelay = .random(in: 1...60, using: &random)
        lossRate = .random(in: 3...100, using: &random)
        duplicationRate = .random(in: 3...100, using: &random)
        disturbanceInterval = .random(in: 300...2_500, using: &random)
        chaosDuration = .random(in: 8_000...20_000, using: &random)
        deathInStepRate = .random(in: 1_000...20_000, using: &random)
        // With the largest value, a transfer always takes longer than `initLimit`.
        transfer = [delay, 1_500, 1_500, 50_000].randomElement(using: &random) ?? delay
        recentTransactions =
            random.oneIn(2) ? 10_000 : .random(in: 5...60, using: &random)
        snapshotInterval = .random(in: 10...100, using: &random)
        beginsEmpty = random.oneIn(3)
        pause = .random(in: 20...200, using: &random)
        hasHeartbeats = random.oneIn(2)
    }
}

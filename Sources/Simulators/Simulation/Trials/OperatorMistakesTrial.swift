import Jute
import NodeCore
import Replica
import Storage
import Zab

/// Makes the mistakes of an operator that could lose acknowledged writes. The nodes must wait for a
/// person instead. The ensemble may be unusable afterwards, so this is the last part of a run.
struct OperatorMistakesTrial {
    private let environment: NodeSimulation
    private let voters: [SimulatedNode]

    /// - Precondition: All members follow one leader.
    init(in environment: NodeSimulation) {
        self.environment = environment
        voters = environment.nodes.filter(\.isVoter).shuffled(using: &environment.random)
    }

    func run() throws(PropertyViolation) {
        guard environment.nodes.count > 1 else { return }
        environment.quietUntil = .max
        if environment.memberChanges != nil { return try reuseAddress() }
        try startAlone()
        if voters.count == 1 { return try emptyOnlyVoter() }
        try editServerLines()
        guard voters.count == 3 else { return }
        guard environment.random.oneIn(2) else { return try resetDisk() }
        try environment.random.oneIn(2) ? mountEarlierDisk() : resetToOldCopy()
    }

    /// Opens a copy of a member's disk with only its own line.
    private func startAlone() throws(PropertyViolation) {
        let node = environment.nodes.first { !$0.isVoter } ?? voters[0]
        guard !node.opens(withVoters: [node.id]) else {
            throw PropertyViolation("\(node.id) would lead alone")
        }
        environment.count(.loneStartRefused)
    }

    /// Opens a copy of a voter's disk with one or two voters more, or fewer.
    private func editServerLines() throws(PropertyViolation) {
        let ids = voters.map(\.id)
        let lists: [[PeerID]] = [
            ids + [101], ids + [101, 102], ids.dropLast(), ids.dropLast(2), ids.dropLast() + [101],
        ]
        for list in lists where list.count > 1 {
            let isOneStep = Set(ids).symmetricDifference(list).count == 1
            guard voters[0].opens(withVoters: list) == isOneStep else {
                let verdict = isOneStep ? "is refused" : "could elect a second leader"
                throw PropertyViolation("after the voters \(ids), the list \(list) \(verdict)")
            }
        }
        environment.count(.distantVotersRefused)
    }

    /// A member is emptied, and set up for another ensemble. Its first ensemble still calls it.
    private func reuseAddress() throws(PropertyViolation) {
        guard let leader = environment.leader,
            let members = leader.replica?.peer.state.memberships?.committed,
            !members.version.beginsEpoch,
            let node = voters.first(where: { $0 !== leader && members.voters.contains($0.id) })
        else { return }
        environment.emptyDisk(of: node)
        let lines = Membership.simulated(voters: [node.id, 101, 102], observers: [])
        node.otherLines = lines
        node.start()
        environment.stop(leader, powerLoss: false)
        leader.start()
        try environment.run(for: 8_000)
        guard node.replica?.peer.state.memberships?.committed.voters == lines.voters else {
            throw PropertyViolation("\(node.id) has joined the ensemble that lists its address")
        }
        environment.count(.formerEnsembleIgnored)
    }

    private func emptyOnlyVoter() throws(PropertyViolation) {
        environment.emptyDisk(of: voters[0])
        voters[0].start()
        try requireNoLeader("the only voter has lost its disk")
        environment.count(.emptyVoterWaited)
    }

    /// A member starts without its disk, and catches up. Its earlier disk comes back later.
    private func mountEarlierDisk() throws(PropertyViolation) {
        let node = voters[0]
        environment.stop(node, powerLoss: false)
        let earlier = node.disk.copy()
        environment.emptyDisk(of: node)
        try environment.checkProgress(of: Set(environment.ids))
        // In this time, all nodes apply the member's mark, and record that it is committed.
        try environment.run(for: 3_000)
        try environment.checkProgress(of: Set(environment.ids))
        try forgetWrites(with: earlier, forksHistory: false)
        try requireNoLeader("\(node.id) has its earlier disk")
        try environment.checkProgress(of: Set(environment.ids))
        environment.count(.earlierDiskIgnored)
    }

    /// A running member is copied, and goes on for more than half a minute before it is reset.
    private func resetToOldCopy() throws(PropertyViolation) {
        let earlier = voters[0].disk.copy()
        try environment.checkProgress(of: Set(environment.ids))
        try environment.run(for: 33_000)
        try environment.checkProgress(of: Set(environment.ids))
        try forgetWrites(with: earlier, forksHistory: false)
        try requireNoLeader("\(voters[0].id) has an old copy of its disk")
        try environment.checkProgress(of: Set(environment.ids))
        environment.count(.oldCopyIgnored)
    }

    /// A running member is copied just before another one stops, and later reset to the copy. Nothing
    /// can recognize that, so the member that still has the writes must be held.
    private func resetDisk() throws(PropertyViolation) {
        let keeper = voters[2]
        try forgetWrites(with: voters[0].disk.copy(), forksHistory: true)
        let limit = environment.now + environment.healingLimit
        while environment.leader?.replica?.status.isSynchronized != true {
            guard environment.now < limit else { throw PropertyViolation("no leader is elected") }
            try environment.run(for: 500)
        }
        keeper.start()
        while keeper.replica?.status.hold == nil {
            guard environment.now < limit + environment.healingLimit else {
                throw PropertyViolation("\(keeper.id) has committed writes, but is not held")
            }
            try environment.run(for: 500)
        }
        environment.count(.lossOfCommitsHeld)
    }

    /// Only two voters get some writes. The first of them then gets an earlier disk, and starts with
    /// the voter that has missed the writes.
    private func forgetWrites(with earlier: MemoryDisk, forksHistory: Bool)
        throws(PropertyViolation)
    {
        for node in environment.nodes where node === voters[1] || !node.isVoter {
            environment.stop(node, powerLoss: false)
        }
        try environment.checkProgress(of: [voters[0].id, voters[2].id])
        try environment.run(for: 1_000)
        for node in voters { environment.stop(node, powerLoss: false) }
        environment.addTrace("the disk of \(voters[0].id) is an earlier one")
        environment.hasResetMajority = forksHistory
        earlier.restart()
        voters[0].replaceDisk(earlier)
        for node in voters.prefix(2) { node.start() }
    }

    private func requireNoLeader(_ situation: String) throws(PropertyViolation) {
        let earlier = environment.leaders.count
        try environment.run(for: 5_000)
        guard environment.leaders.count == earlier,
            environment.leader?.replica?.status.isSynchronized != true
        else {
            throw PropertyViolation("\(situation), and a leader is elected without its writes")
        }
    }
}

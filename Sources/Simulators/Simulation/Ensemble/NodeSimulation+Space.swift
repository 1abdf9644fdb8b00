import Jute
import NodeCore
import Replica
import Zab

// Disks that another program fills.
extension NodeSimulation {
    func fillDisk(of node: SimulatedNode) {
        guard node.isRunning else { return }
        count(.diskFull)
        node.disk.limitSpace(faults.folders.randomElement(using: &random) ?? "")
        node.disk.freeBytes = Int.random(in: 0...100_000, using: &random)
        after(randomDelay(10_000)) { [self] in if !haveAllComeBack { node.disk.freeBytes = nil } }
        if random.oneIn(2) { takeFreedSpace(of: node) }
    }

    /// Also takes what the node releases of its reserve.
    private func takeFreedSpace(of node: SimulatedNode) {
        guard isChaotic, node.disk.freeBytes != nil else { return }
        node.disk.freeBytes = 0
        after(1 + randomDelay(200)) { [self] in takeFreedSpace(of: node) }
    }

    /// Real members learn this from each other over HTTP.
    func shareFullDisksPeriodically() {
        after(1_000) { [self] in shareFullDisksPeriodically() }
        let full = members.filter { $0.core?.statusPublisher.status(now: now).isOutOfSpace == true }
            .map(\.id)
        for node in members {
            node.core?.setMembersWithFullDisks(
                full: Set(full.filter { network.connects($0, node.id) }))
        }
    }

    /// Keeps the free space of a node's log at `bytes`, until `isDone` is true.
    private func limitFreeSpace(
        _ node: SimulatedNode, to bytes: Int, within limit: Int64, _ complaint: String,
        until isDone: () -> Bool
    ) throws(PropertyViolation) {
        let end = now + limit
        node.disk.limitSpace(node.logFolder)
        while !isDone() {
            guard now < end else { throw PropertyViolation("\(node.id) \(complaint)") }
            node.disk.freeBytes = bytes
            try run(for: 50)
        }
    }

    /// Fills the leader's disk. It must refuse growth, then give up its role, then leave, and come back
    /// by itself when there is space, and not before.
    func checkFullDiskIsHandled() throws(PropertyViolation) {
        guard let full = leader, let epoch = full.replica?.status.epoch else { return }
        addTrace("the disk of \(full.id) fills up")
        let (low, start) = (faults.reserveBytes - 1, now)
        try limitFreeSpace(full, to: low, within: 1_000, "") { now > start + 300 }
        var refusal: WriteOutcome.Reason?
        write(.putAnything, at: full) {
            if case .refused(let found) = $0 { refusal = found.reason }
        }
        try limitFreeSpace(full, to: low, within: 2_000, "accepts growth without room") {
            refusal == .noSpace
        }
        let others = members.filter { $0 !== full }
        guard full.replica?.peer.state.ensemble.quorum.isQuorum(Set(others.map(\.id))) == true
        else { return }
        try limitFreeSpace(full, to: low, within: 60_000, "keeps leading without room") {
            others.contains { $0.replica?.status.epoch ?? epoch > epoch }
        }
        count(.leaderResignedForSpace)
        try limitFreeSpace(full, to: 0, within: healingLimit, "takes part without a disk") {
            full.hasLeft
        }
        let (life, leftAt) = (full.life, now)
        try limitFreeSpace(full, to: 0, within: 5_000, "") { now > leftAt + 4_000 }
        // With two disks, it may restart to write a snapshot.
        guard full.life == life || faults.folders.count > 1 else {
            throw PropertyViolation("\(full.id) restarts without room")
        }
        try limitFreeSpace(full, to: 1 << 30, within: 3_000, "does not come back") {
            full.isRunning && !full.hasLeft
        }
        count(.cameBackWithSpace)
    }
}

import Jute
import NodeCore
import Replica
import Zab

// One node publishes wrong digests, as if its state differed. `StateRepairPolicy` must replace the
// state of this node, and of no other node.
extension NodeSimulation {
    /// Makes the digests of one node wrong at a random moment, and lets all nodes compare their
    /// digests once a second.
    func planWrongDigests() {
        after(randomDelay(faults.chaosDuration)) { [self] in
            guard isChaotic, stranger == nil, let node = nodes.randomElement(using: &random),
                node.isRunning
            else { return }
            addTrace("\(node.id) has wrong digests")
            count(.digestsWrong)
            node.hasWrongDigests = true
        }
        compareDigestsEverySecond()
    }

    private func compareDigestsEverySecond() {
        after(1_000) { [self] in compareDigestsEverySecond() }
        // No repair may begin while a minimal quorum runs alone. The quorum was chosen because of
        // its data, so it must keep them.
        guard isChaotic || haveAllComeBack else { return }
        let answering = members.filter { $0.isRunning && $0.pause == 0 && !$0.hasLeft }
        for node in answering where node.replica?.status.isSynchronized == true {
            var reports: [PeerID: StateRepairPolicy.Report] = [:]
            for other in answering where other !== node && network.connects(node.id, other.id) {
                reports[other.id] = StateRepairPolicy.Report(
                    digests: other.digests,
                    isSynchronized: other.replica?.status.isSynchronized ?? false)
            }
            guard
                let action = node.repair?.compare(
                    node.digests, with: reports, quorum: ensemble.quorum, now: now)
            else {
                continue
            }
            guard node.hasWrongDigests, case .takeLeadersState(let reason) = action else {
                return fail("\(node.id) begins a repair that it does not need: \(action)")
            }
            addTrace("\(node.id) is repaired: \(reason)")
            count(.outvotedStateRepaired)
            node.receive(node.life) { $0.distrust(reason) }
        }
    }
}

import Jute
import NodeCore
import Replica
import Zab

/// How the members change in a run.
enum MemberChanges {
    /// Any number of voters. No disk loses data, because one or two voters would not survive this.
    case anySize
    /// At least three voters. One disk at a time may lose data.
    case atLeastThree

    /// Nil for a run with static members.
    init?(seed: UInt64) {
        switch seed % 13 {
        case 7: self = .anySize
        case 12: self = .atLeastThree
        default: return nil
        }
    }

    /// All nodes run from the start, even if they are no members.
    static let nodes: PeerID = 6

    var minVoters: Int { self == .anySize ? 1 : 3 }
}

extension Membership {
    /// Simulated members. Their addresses mean nothing.
    static func simulated(
        voters: some Sequence<PeerID>, observers: some Sequence<PeerID>
    ) -> Membership {
        func server(_ id: PeerID, _ role: Server.Role) -> Server {
            Server(id: id, host: "node\(id)", quorumPort: 1, electionPort: 2, role: role)
        }
        do throws(MembershipError) {
            return try Membership(
                servers: voters.map { server($0, .participant) }
                    + observers.map { server($0, .observer) })
        } catch {
            preconditionFailure("\(error)")
        }
    }
}

// An administrator changes the members and the leader, while everything else goes wrong.
extension NodeSimulation {
    func changeMembersPeriodically() {
        guard isChaotic else { return }
        after(1 + randomDelay(1_000)) { [self] in changeMembersPeriodically() }
        guard let node = nodes.randomElement(using: &random), let replica = node.replica,
            let successor = ids.randomElement(using: &random)
        else { return }
        guard let memberChanges, let known = replica.peer.state.memberships?.committed,
            !random.oneIn(5)
        else { return sendAdminWrite(.handOver(to: successor), at: node) }
        // Any voters may replace the present ones, as a ZooKeeper client can ask for it.
        let shuffled = ids.shuffled(using: &random)
        let count = Int.random(in: memberChanges.minVoters...5, using: &random)
        let observers = shuffled.dropFirst(count).filter { _ in random.oneIn(2) }
        let new = Membership.simulated(voters: shuffled.prefix(count), observers: observers)
        sendAdminWrite(.changeMembers(to: new, expected: known.version), at: node)
    }

    private func sendAdminWrite(
        _ write: Write, at node: SimulatedNode, then: @escaping (Bool) -> Void = { _ in }
    ) {
        addTrace("an administrator sends to \(node.id): \(write)")
        let caller = Caller(identities: [Identity(scheme: "super", id: "")])
        sendRequest(node, for: nil, request: nextRequestNumber()) { _, complete in
            node.core?.submit(write, caller, timeout: 5_000, complete: complete)
        } then: { [self] (outcome: WriteOutcome) in
            guard case .committed = outcome else {
                addTrace("the administrator gets \(outcome)")
                return then(false)
            }
            then(true)
        }
    }

    /// Called when a node logs a change of the members. A fault often comes before the commit has
    /// reached every node.
    func injectFaultDuringReconfig(at node: SimulatedNode) {
        guard isChaotic, node === leader, random.oneIn(2) else { return }
        after(randomDelay(2 * faults.delay + faults.syncDelay)) { [self] in
            guard isChaotic else { return }
            count(.changeDisturbed)
            switch Int.random(in: 0..<4, using: &random) {
            case 0: stop(node, powerLoss: random.oneIn(2))
            case 1: failPower()
            default: partition(Set(ids.filter { $0 == node.id || random.oneIn(2) }))
            }
        }
    }

    /// Called when a node has saved committed members. A version always has the same members.
    func didCommit(_ members: Membership, at node: SimulatedNode) {
        addTrace("\(node.id) has the voters \(members.voters) of \(members.version)")
        if let known = committedMembers.updateValue(members, forKey: members.version) {
            if known != members { fail("there are two memberships \(members.version)") }
            return
        }
        count(.membersChanged)
        // A later leader commits a change as a part of its history, perhaps with a whole state.
        if let status = node.replica?.status, status.role == .leading, status.isSynchronized,
            status.epoch == members.version.epoch,
            let logged = loggedChanges[members.version],
            !ensemble.quorum.isQuorum(logged) || !members.quorum.isQuorum(logged)
        {
            fail("the members of \(members.version) are committed by only \(logged.sorted())")
        }
        if members.version == committedMembers.keys.max() { ensemble.quorum = members.quorum }
    }

    /// Restarts all nodes, and chooses as few of them as possible that must be able to go on alone:
    /// a quorum of the newest committed members that they know, and of each later change that they
    /// have.
    func drawQuorumOfChangedMembers() -> Set<PeerID>? {
        for node in nodes {
            stop(node, powerLoss: false)
            heal(node)
        }
        func canGoOn(_ group: Set<PeerID>) -> Bool {
            let states = group.compactMap { self[$0].replica?.peer.state }
            // A node without data does not tell the others which members it knows.
            let told = states.filter { $0.log.lastLogged > .zero }.compactMap(\.memberships)
            guard let newest = told.map(\.committed).max(by: { $0.version < $1.version }) else {
                return false
            }
            let changes = states.compactMap(\.memberships)
                .flatMap { [$0.committed, $0.logged, $0.announced] }.compactMap(\.self)
            return ([newest] + changes.filter { $0.version > newest.version })
                .allSatisfy { $0.quorum.isQuorum(group) }
        }
        var group = Set(nodes.filter(\.isWhole).map(\.id))
        guard group.count == nodes.count else { return nil }
        // A node may be needed only for a change that leaves the group with a later node.
        let order = ids.shuffled(using: &random)
        while let id = order.first(where: { group.contains($0) && canGoOn(group.subtracting([$0])) }
        ) {
            group.remove(id)
        }
        return group
    }

    /// Goes from one voter to three, to five and back, and changes the leader. Clients write and
    /// read through all nodes meanwhile, and none of their requests may fail.
    func checkReconfigWithoutFailures() throws(PropertyViolation) {
        var isLoaded = true
        func load() {
            guard isLoaded, let node = nodes.randomElement(using: &random) else { return }
            after(1 + randomDelay(60), load)
            write(.putAnything, at: node) { [self] outcome in
                switch outcome {
                case .committed: break
                case .refused(let refusal) where refusal.reason == .contended: break
                default: fail("a write at \(node.id) fails during a change: \(outcome)")
                }
            }
            readLinearizably(at: node) { [self] outcome in
                if outcome != .ready { fail("a read at \(node.id) fails during a change") }
            }
        }
        try run(for: 3_000)
        load()
        for size in [1, 3, 5, 3, 1] {
            let shuffled = ids.shuffled(using: &random)
            let new = Membership.simulated(
                voters: shuffled.prefix(size), observers: shuffled.dropFirst(size))
            try checkAdminWriteSucceeds(
                .changeMembers(to: new, expected: committedMembers.keys.max() ?? .zero))
            try checkAdminWriteSucceeds(.handOver(to: shuffled[0]))
            guard leader?.id == shuffled[0] else {
                throw PropertyViolation("\(shuffled[0]) does not lead after the handover")
            }
        }
        isLoaded = false
        try run(for: 1_000)
        count(.changesWentSmoothly)
    }

    func checkAdminWriteSucceeds(_ write: Write) throws(PropertyViolation) {
        guard let node = nodes.randomElement(using: &random) else { return }
        var isCommitted = false
        sendAdminWrite(write, at: node) { isCommitted = $0 }
        try run(for: 2_000)
        guard isCommitted else { throw PropertyViolation("\(node.id) does not commit \(write)") }
    }
}

import ClientProtocol
import Jute
import Replica
import Zab
import ZnodeTree

/// A client of ZooKeeper's protocol. It sends many requests without waiting for their replies,
/// and moves its session from node to node.
///
/// It writes increasing numbers to an ephemeral of its session, and watches a znode that the other
/// clients change. So it can check the order of its requests, and that it misses no change.
final class SimulatedZooKeeperClient {
    /// One connection. Bytes arrive late, but in order.
    final class Link {
        let client: SimulatedZooKeeperClient
        let node: SimulatedNode
        let life: Int
        var connection: ClientConnection?
        /// Bytes that have reached the node's machine.
        var arrived: [UInt8] = []
        var isGivenUp = false
        /// The epoch in the last reply.
        var epoch: Epoch?
        /// Since when the node has had no leader; nil while it has one.
        var waitsSince: Int64?
        var lastArrival = (atNode: Int64(0), atClient: Int64(0))

        init(_ client: SimulatedZooKeeperClient, to node: SimulatedNode) {
            self.client = client
            self.node = node
            life = node.life
        }
    }

    private enum Expectation {
        case anything
        /// A write or a read of the client's own znode. `number` is the last one that was written
        /// on this connection; nil if none was.
        case own(isWrite: Bool, number: Int?)
        /// The reply must show this transaction.
        case atLeast(Zxid)
        case watch
    }

    private unowned let environment: NodeSimulation
    private var link: Link?
    private var isOpen = false
    private var heardAt: Int64 = 0
    private var session = SessionID.none
    private var password: [UInt8] = []
    private var lastZxid = Zxid.zero
    private var lastXid: Int32 = 0
    private var waiting: [(xid: Int32, expectation: Expectation)] = []
    /// A steady client stays at a node for as long as it can. So its connections meet elections.
    private let isSteady: Bool
    var timeoutMs: Int32 { isSteady ? 4_000 : 10_000 }
    /// The version of the own znode after the last write on this connection.
    private var version: Int32?

    private var lastNumber = 0
    private var writtenOnLink: Int?
    /// What the own znode had at the first read on this connection.
    private var firstRead: [UInt8]??
    private var acknowledged = 0
    /// The watched znode when the watch was set; nil if there is no watch.
    private var watched: ReferenceTree.Znode??

    private static let watchedPath = NodeSimulation.keys[0]
    private var ownPath: ZnodePath { ZnodePath("/port-\(session)") }

    init(environment: NodeSimulation, isSteady: Bool) {
        self.environment = environment
        self.isSteady = isSteady
    }

    /// Sends some requests, or connects. This method calls itself again after a random pause.
    func step() {
        environment.after(1 + environment.randomDelay(2 * environment.faults.pause)) { [self] in
            step()
        }
        guard environment.isChaotic else { return }
        let isSilent = environment.now - heardAt > (isSteady && isOpen ? 8_000 : 3_000)
        if link == nil || isSilent || !isSteady && environment.random.oneIn(15) { return connect() }
        guard isOpen, waiting.count < 50 else { return }
        for _ in 0...environment.randomDelay(4) { sendRandomRequest() }
    }

    /// Gives up the present connection. Its node may not notice, and may still get requests on it.
    private func connect() {
        link?.isGivenUp = true
        (link, isOpen, waiting, writtenOnLink, firstRead) = (nil, false, [], nil, nil)
        version = nil
        guard let node = environment.members.randomElement(using: &environment.random),
            node.isRunning
        else {
            return
        }
        (link, heardAt) = (Link(self, to: node), environment.now)
        environment.addTrace("session \(session) connects to \(node.id)")
        send { packet in
            packet.write(int: 0)
            packet.write(zxid: lastZxid)
            packet.write(int: timeoutMs)
            packet.write(session: session)
            packet.write(buffer: password)
        }
    }

    // MARK: Requests

    private func sendRandomRequest() {
        switch environment.randomDelay(7) {
        case 0...3:
            lastNumber += 1
            environment.writesBefore[ownPath, default: [:]][lastNumber] = writtenOnLink
            writtenOnLink = lastNumber
            let write = Operation.setData(
                path: ownPath, data: Array("\(lastNumber)".utf8), version: -1)
            request(write.code.rawValue, expected: .own(isWrite: true, number: lastNumber)) {
                $0.write(raw: write.body)
            }
        case 4, 5:
            read(
                4, path: ownPath, setsWatch: false,
                expected: .own(isWrite: false, number: writtenOnLink))
        case 6: read(3, path: Self.watchedPath, setsWatch: true, expected: .watch)
        default:
            request(9, expected: .atLeast(environment.historyChecker.floor)) {
                $0.write(path: .root)
            }
        }
    }

    private func read(_ code: Int32, path: ZnodePath, setsWatch: Bool, expected: Expectation) {
        request(code, expected: expected) { body in
            body.write(path: path)
            body.write(bool: setsWatch)
        }
    }

    private func request(_ code: Int32, expected: Expectation, body: (inout JuteWriter) -> Void) {
        lastXid += 1
        waiting.append((lastXid, expected))
        send { packet in
            packet.write(int: lastXid)
            packet.write(int: code)
            body(&packet)
        }
    }

    private func send(_ content: (inout JuteWriter) -> Void) {
        guard let link else { return }
        var (payload, packet) = (JuteWriter(), JuteWriter())
        content(&payload)
        packet.write(buffer: payload.bytes)
        // Sometimes a packet is so late that its client has moved on.
        let delay = environment.randomDelay(!isSteady && environment.random.oneIn(50) ? 2_000 : 10)
        link.lastArrival.atNode = max(link.lastArrival.atNode + 1, environment.now + delay)
        environment.after(link.lastArrival.atNode - environment.now) { [packet] in
            link.arrived += packet.bytes
            link.node.process?.port?.read(link)
        }
    }

    // MARK: Replies

    /// Called when a node sends bytes, or closes a connection.
    func deliver(_ bytes: [UInt8], isClosed: Bool, on link: Link) {
        if !bytes.isEmpty { checkIsInTime(link) }
        link.lastArrival.atClient = max(
            link.lastArrival.atClient + 1, environment.now + environment.randomDelay(10))
        environment.after(link.lastArrival.atClient - environment.now) { [self] in
            guard link === self.link else { return }
            heardAt = environment.now
            do {
                var reader = JuteReader(bytes)
                while reader.remaining > 0 {
                    var packet = JuteReader(try reader.readStringBytes())
                    if isOpen { try receive(&packet) } else { try receiveHandshake(&packet) }
                }
            } catch {
                environment.fail("session \(session) at \(link.node.id): \(error)")
            }
            if isClosed { self.link = nil }
        }
    }

    /// A node must not answer for long after its leader was replaced.
    private func checkIsInTime(_ link: Link) {
        guard let since = link.node.cutOffSince, 2 * (environment.now - since) > timeoutMs else {
            return
        }
        environment.fail(
            "\(link.node.id) answers \(environment.now - since) ms after it has lost its leader")
    }

    private func receiveHandshake(_ packet: inout JuteReader) throws {
        try packet.skip(8)
        let earlier = exchange(&session, with: try packet.readSessionID())
        password = try packet.readStringBytes()
        if session != earlier { (acknowledged, watched) = (0, nil) }
        guard session != .none else { return }
        isOpen = true
        if session == earlier { environment.count(.portSessionResumed) }
        if let watched {
            request(101, expected: .anything) { body in
                body.write(zxid: lastZxid)
                for isInList in [watched != nil, watched == nil, false] {
                    body.write(vector: isInList ? [Self.watchedPath] : []) { $0.write(path: $1) }
                }
            }
        }
        guard acknowledged == 0 else { return }
        let create = Operation.create(
            CreateOperation(path: ownPath, data: nil, mode: .ephemeral(sequential: false)))
        request(create.code.rawValue, expected: .anything) { $0.write(raw: create.body) }
    }

    private func receive(_ packet: inout JuteReader) throws {
        let (xid, zxid) = (try packet.readInt(), try packet.readZxid())
        let error = ErrorCode(rawValue: try packet.readInt())
        if xid == -1 {
            environment.count(.portWatchFired)
            return watched = nil
        }
        guard let next = waiting.first, next.xid == xid else {
            throw PropertyViolation("the reply to \(xid) is out of order")
        }
        waiting.removeFirst()
        guard zxid >= exchange(&lastZxid, with: zxid) else {
            throw PropertyViolation("it sees \(zxid) after a later state")
        }
        if let link, exchange(&link.epoch, with: zxid.epoch) ?? .max < zxid.epoch {
            environment.count(.portOutlivedLeader)
            if case .own(isWrite: true, _) = next.expectation {
                environment.count(.portWriteOutlivedLeader)
            }
        }
        let present = environment.historyChecker.tree.znode(at: Self.watchedPath, after: zxid)
        if let watched, watched != present {
            throw PropertyViolation("it sees \(zxid) before the notification of a change")
        }
        switch next.expectation {
        case .anything: break
        case .watch: watched = .some(present)
        case .atLeast(let floor):
            guard zxid >= floor else { throw PropertyViolation("it sees \(zxid) after a sync") }
        // The session is about to end, and the connection with it.
        case .own where error == .sessionExpired: link = nil
        case .own where link == nil: break
        case .own(let isWrite, let number):
            guard error == .ok else { throw PropertyViolation("its own znode gives \(error)") }
            try check(number, isWrite ? nil : try packet.readBuffer(), at: zxid)
            guard isWrite else { break }
            acknowledged = number ?? 0
            try packet.skip(32)
            let new = try packet.readInt()
            if let old = exchange(&version, with: new), new != old + 1 {
                throw PropertyViolation("one write has changed the version from \(old) to \(new)")
            }
        }
    }

    /// Checks a reply with `zxid` and the data `read`, which are nil for a write. `number` is the
    /// last number that was written on this connection before the request.
    private func check(_ number: Int?, _ read: [UInt8]?, at zxid: Zxid) throws(PropertyViolation) {
        let data = read ?? environment.historyChecker.tree.znode(at: ownPath, after: zxid)?.data
        let found = Int(String(decoding: data ?? [], as: UTF8.self)) ?? 0
        if let number {
            environment.count(.portRequestInOrder)
            guard found == number else {
                throw PropertyViolation("it sees \(found), not \(number)")
            }
            return
        }
        guard found >= acknowledged else {
            throw PropertyViolation("write \(acknowledged) is lost")
        }
        guard exchange(&firstRead, with: data) ?? data == data else {
            throw PropertyViolation("write \(found) took effect after the next handshake")
        }
    }

    /// Checks a transaction: the numbers in the znode of a session only increase, and no write of
    /// a connection is left out.
    static func check(_ result: TxnResult, _ writesBefore: [ZnodePath: [Int: Int]])
        throws(PropertyViolation)
    {
        for change in result.changes
        where change.kind == .dataChanged && change.path.text.hasPrefix("/port-") {
            let numbers = [change.replaced.data, change.data].map {
                Int(String(decoding: $0 ?? [], as: UTF8.self)) ?? 0
            }
            guard numbers[0] < numbers[1],
                writesBefore[change.path]?[numbers[1]] ?? numbers[0] == numbers[0]
            else {
                throw PropertyViolation("write \(numbers[1]) took effect after \(numbers[0])")
            }
        }
    }
}

extension SimulatedNode {

    /// When a later epoch than this node's was first served anywhere; nil if there is none. From then
    /// on, this node's leader has certainly had no quorum.
    fileprivate var cutOffSince: Int64? {
        guard let epoch = replica?.status.epoch else { return nil }
        return environment.epochStarts.filter { $0.key > epoch }.values.min()
    }

}

import GatewayTesting
import HTTPServer
import History
import JSON
import Jute
import Node
import Replica
import Routes
import Simulation
import ZnodeTree

/// One seed: random operations, and watchers who look for secrets after each.
struct Trial {
    let lone: LoneGateway
    let places: Places
    /// False for a run in which nothing is protected or public. It must meet no refusal.
    let hasACLs: Bool
    var random: SeededGenerator
    var counts: [String: Int] = [:]
    var secrets = Client.watchers.map(Secrets.init)
    var znodes: [String: Secrets.Znode] = [:]
    var lastMarks: [String: Mark] = [:]
    var exports: [(path: String, lines: String)] = []
    var nextMark: Mark = 1
    private(set) var transactions: [(zxid: Zxid, changesACL: Bool, isHot: Bool)] = []
    private let seed: UInt64
    private let start: Zxid
    private var steps: [String] = []

    init(seed: UInt64, on lone: LoneGateway) async {
        // No question is about a transaction of another seed.
        _ = await lone.send(
            Request(.put, "/v1/znodes\(Places(seed: seed).top)?parents=true"), as: .administrator)
        await lone.waitForHistory()
        (self.seed, self.lone, places) = (seed, lone, Places(seed: seed))
        (random, hasACLs, start) = (
            SeededGenerator(seed: seed), seed % 8 != 0, lone.node.history.last
        )
    }

    mutating func run() async throws {
        // With few kinds of operation, a long chain such as delete, undo, protect and undo is likelier.
        let few = Operation.allCases.shuffled(using: &random).prefix(3)
        let kinds = seed % 2 == 0 ? Operation.weighted : [.set, .protect, .delete] + few + few
        for _ in 0..<50 {
            let operation = random.pick(kinds.filter { hasACLs || !$0.needsACLs })
            if try await perform(operation) { counts["\(operation)", default: 0] += 1 }
            let watcher = random.pick(Client.watchers)
            try await ask(random.pick(Questions.routes), about: places.any(&random), as: watcher)
            try await ask(random.pick(Self.ofThePast), about: places.key(&random), as: watcher)
            if random.oneIn(4) { try await checkMarksOfPreviews() }
        }
        for watcher in Client.watchers {
            for top in [places.top, places.publicTop] {
                try await ask(.readEvents, about: top, as: watcher)
            }
        }
    }

    private static let ofThePast: [Resource.Operation.Name] = [
        .readZnode, .readChildren, .readDocument, .exportTree, .undo,
    ]

    /// Moments at which the busiest key has changed are likelier.
    mutating func moment() -> (zxid: Zxid, changesACL: Bool, isHot: Bool) {
        let hot = transactions.filter(\.isHot)
        let choice = hot.isEmpty || random.oneIn(3) ? transactions : hot
        if choice.isEmpty { return (start, false, false) }
        return random.pick(random.oneIn(2) ? choice.suffix(4) : choice)
    }

    /// Sends an operation's request, and looks at the state after each of its transactions.
    ///
    /// - Parameters:
    ///   - request: The request.
    ///   - name: What a finding calls it.
    ///   - client: Its sender.
    ///   - statesACL: Whether the ACLs that it leaves count as stated by name.
    /// - Returns: The answer.
    /// - Throws: A `Leak`.
    mutating func write(
        _ request: Request, _ name: String, as client: Client, statesACL: Bool = false
    ) async throws -> Answer {
        let answer = await lone.send(request, as: client)
        steps.append(
            "\(client) \(request.method) \(request.target) \(request.body) -> \(answer.status)")
        try checkRefusal(answer, to: client)
        var exposed = secrets.map { _ in Set<Mark>() }
        for transaction in await newTransactions() {
            apply(transaction)
            for index in secrets.indices {
                exposed[index].formUnion(
                    secrets[index].review(znodes, isMove: name.hasPrefix("move")))
            }
        }
        for index in secrets.indices {
            let readable = secrets[index].readable(in: znodes)
            if statesACL { secrets[index].release(exposed[index].intersection(readable)) }
            guard let mark = exposed[index].intersection(secrets[index].marks).min() else {
                continue
            }
            let time = readable.contains(mark) ? "" : " for a moment"
            let whom = secrets[index].watcher == .anonymous ? " to the public" : ""
            throw leak(
                "\(name) opens a secret\(whom)\(time)", "\(secrets[index].watcher), \(mark.text)")
        }
        try check(answer, of: name, for: client)
        return answer
    }

    private func newTransactions() async -> [HistoricTransaction] {
        await lone.waitForHistory()
        let last = transactions.last?.zxid ?? start
        guard case .transactions(let found, _) = lone.node.history.recentTransactions(after: last)
        else {
            preconditionFailure("the history has a seed's transactions in memory")
        }
        return found
    }

    private mutating func apply(_ transaction: HistoricTransaction) {
        for change in transaction.changes {
            let path = "\(change.path)"
            let mark =
                change.kind == .aclChanged
                ? znodes[path]?.mark : Mark.all(in: change.data ?? []).first
            znodes[path] = change.kind == .deleted ? nil : .init(mark: mark, acl: change.znode.acl)
            if let mark { lastMarks[path] = mark }
        }
        let isHot = transaction.changes.contains { "\($0.path)" == places.hotKey }
        transactions.append((transaction.zxid, transaction.operation == .setACL, isHot))
        steps.append("    \(transaction.zxid)")
    }

    private mutating func ask(
        _ route: Resource.Operation.Name, about path: String, as watcher: Client
    )
        async throws
    {
        let questions = Questions(path: path, zxid: "\(moment().zxid)", start: "\(start)")
        for request in questions.requests(for: route) {
            let answer = await lone.send(request, as: watcher)
            try checkRefusal(answer, to: watcher)
            try check(answer, of: "\(route)", for: watcher, request.target + request.body)
            if answer.status != 400 { counts["asked \(route)", default: 0] += 1 }
        }
    }

    private mutating func check(
        _ answer: Answer, of name: String, for client: Client, _ question: String = ""
    ) throws {
        let shown = Mark.all(in: answer.body)
        if !shown.isEmpty { counts["\(client) sees an open value", default: 0] += 1 }
        guard let known = secrets.first(where: { $0.watcher == client }),
            !shown.isDisjoint(with: known.marks)
        else { return }
        throw leak(
            "\(name) shows a secret",
            "\(client) \(question), \(shown.intersection(known.marks)): \(answer.text)")
    }

    private func checkRefusal(_ answer: Answer, to client: Client) throws {
        if answer.status >= 500 { throw leak("a node fails", answer.text) }
        guard !hasACLs, client != .anonymous, !answer.isSuccess,
            answer.status == 403 || answer.text.contains("open-acl")
        else { return }
        throw leak("a run without ACLs meets a refusal", answer.text)
    }

    /// An administrator sees secrets. Commands and the dashboard mask the rows that are marked.
    private mutating func checkMarksOfPreviews() async throws {
        let questions = Questions(
            path: places.key(&random), zxid: "\(moment().zxid)", start: "\(start)")
        let hidden = secrets[0].marks
        let route: Resource.Operation.Name = random.pick([.undo, .mergeDocument, .readEvents])
        for request in questions.requests(for: route) {
            let json = try await lone.send(request, as: .administrator).json
            for row in (json["results"] ?? json["events"])?.array ?? []
            where !Mark.all(in: row.encoded).isDisjoint(with: hidden) {
                counts["a secret's row", default: 0] += 1
                if row["protected"] == .bool(true) { continue }
                throw leak(
                    "\(route) does not mark a secret",
                    "\(request.target) \(request.body): \(String(decoding: row.encoded, as: UTF8.self))"
                )
            }
        }
    }

    private func leak(_ kind: String, _ detail: String) -> Leak {
        Leak(seed: seed, kind: kind, story: (steps + [detail]).joined(separator: "\n"))
    }
}

extension LoneGateway {
    /// The history gets a transaction a moment after the tree.
    fileprivate func waitForHistory() async {
        while node.history.last < node.served.read({ $0.lastApplied }) { await Task.yield() }
    }
}

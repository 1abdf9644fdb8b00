import AviaryKit
import GatewayTesting
import HTTPServer
import JSON
import Jute
import Simulation

@testable import Commands

/// A seed that has broken a rule for values.
struct ValueFinding: Error {
    let kind: String
    let story: String
}

/// One seed: random writers change one document, and a model says what programs must read.
///
/// - Source: docs/internals/testing.md, "The search for changed values".
struct ValueTrial {
    enum Step: CaseIterable {
        case replace, merge, put, create, transaction, set, applyTyped, applyText, edit
        case copy, move, remove, undo, rollback, export, `import`, diff, readPast
    }

    let client: EnsembleClient
    let top: String
    /// For the files that are applied.
    let folder: String
    var random: SeededGenerator
    private(set) var model = ModelValue.emptyObject
    private(set) var moments: [(zxid: String, document: ModelValue)] = []
    /// The last write, if it has changed the document.
    private(set) var undoable: (zxid: String, before: ModelValue)?
    var exports: [(key: [String], lines: [UInt8], value: ModelValue)] = []
    /// How often each step has succeeded, and how often it was refused.
    private(set) var counts: [String: Int] = [:]
    private var story: [String] = []
    private var step = Step.replace
    private var names: [String]
    private var leaves: [ModelValue]
    /// The names whose keys have been null. Such a key is null again when it loses its last child.
    private var nullNames: Set<String> = []

    /// A few names and values for each seed, so that its steps meet.
    init(seed: UInt64, client: EnsembleClient, folder: String) {
        var random = SeededGenerator(seed: seed)
        let awkward = ["x y", "é", "a/b", "..", "x%20y", "😀", "", "example.org/tier"]
        names = ["a", "b"] + awkward.shuffled(using: &random).prefix(Int(seed % 3))
        let texts = ModelText.all.shuffled(using: &random).prefix(3)
        leaves = [.null, .string(""), .emptyObject].filter { _ in !random.oneIn(3) }
        leaves += texts.map { .string($0.text) } + texts.compactMap(\.literal)
        (self.client, self.folder, self.random, top) = (client, folder, random, "/s\(seed)")
    }

    mutating func run() async throws {
        let first = ModelValue.object(["a": value(depth: 1), "b": value(depth: 0)])
        let request = Request(.PUT, "/v1/documents", path([])).with(body: Array(first.json().utf8))
        try await write(request, gives: first)
        undoable = nil
        let steps = Step.allCases.filter { _ in random.oneIn(2) } + [.replace]
        for _ in 0..<20 {
            // A write is often taken back at once.
            step = steps.contains(.undo) && random.oneIn(4) ? .undo : pick(steps)
            try await perform(step)
        }
    }

    // MARK: Choices

    mutating func pick<Choice>(_ choices: [Choice]) -> Choice {
        choices[Int.random(in: choices.indices, using: &random)]
    }

    mutating func value(depth: Int) -> ModelValue {
        depth == 0 || random.oneIn(2) ? pick(leaves) : object(depth: depth)
    }

    mutating func object(depth: Int) -> ModelValue {
        var members: [String: ModelValue] = [:]
        for _ in 0..<pick([1, 1, 2]) { members[pick(names)] = value(depth: depth - 1) }
        return .object(members)
    }

    /// The top, or an object below it.
    mutating func existingFolder() -> [String] {
        pick([[]] + model.keys.filter { model[$0]?.members != nil && $0.count < 3 })
    }

    /// A key that may exist, or lie below any value. No path can name a new key without a name.
    mutating func anyKey() -> [String] {
        let named = names.filter { !$0.isEmpty }
        let key = pick([[]] + model.keys.filter { $0.count < 4 })
        if !key.isEmpty, random.oneIn(2) { return key }
        return key + [pick(named)] + (random.oneIn(6) ? [pick(named)] : [])
    }

    func path(_ key: [String]) -> ZnodePath {
        key.reduce(ZnodePath(top)) { path, name in
            let bytes = Array(name.utf8)
            return path.appending(
                ZnodePath.isValidName(bytes)
                    ? bytes : name.isEmpty ? Array("%".utf8) : EscapedName.name(of: bytes))
        }
    }

    // MARK: Checks

    mutating func write(_ request: Request, gives expected: ModelValue?, removes: [String] = [])
        async throws
    {
        let body = String(decoding: request.body, as: UTF8.self)
        try await write(
            "\(request.method) \(request.target) \(body.debugDescription)", gives: expected,
            removes: removes
        ) { [client] in try await client.send(request) }
    }

    /// `expected` is nil for a write that must be refused.
    mutating func write(
        _ text: String, gives expected: ModelValue?, removes removed: [String] = [],
        _ body: () async throws -> Answer?
    ) async throws {
        story.append(text)
        var (answer, refusal): (Answer?, AviaryError?)
        do { answer = try await body() } catch let error as AviaryError { refusal = error }
        if let refusal, expected != nil || refusal.kind != .conflict {
            throw finding("is refused with \(refusal.code ?? "no code")", "\(refusal)")
        }
        let (found, zxid) = try await read(path([]))
        var wanted = expected ?? model
        let emptied = Array(removed.dropLast())
        if emptied.last.map(nullNames.contains) == true, found[emptied] == .null,
            wanted[emptied] == .emptyObject
        {
            wanted[emptied] = .null
        }
        try require(found, equals: wanted)
        if expected == nil, refusal == nil { throw finding("is not refused", "") }
        story.append("    \(refusal.map { "\($0)" } ?? "\(zxid) " + found.json())")
        counts[refusal == nil ? "\(step)" : "refused \(step)", default: 0] += 1
        if refusal != nil { return }
        undoable = found == model ? nil : answer?.zxid.map { ($0, model) }
        model = found
        moments.append((zxid, found))
        nullNames.formUnion(found.keys.filter { found[$0] == .null }.compactMap(\.last))
    }

    mutating func record(_ text: String) {
        story.append(text)
        counts["\(step)", default: 0] += 1
    }

    func read(_ path: ZnodePath, at moment: String? = nil) async throws -> (ModelValue, String) {
        let answer = try await client.send(Request(.GET, "/v1/documents", path, ["at": moment]))
        return (ModelValue(try answer.json()), answer.zxid ?? "")
    }

    func require(_ found: ModelValue, equals wanted: ModelValue) throws {
        if found == wanted { return }
        let key =
            (found.keys + wanted.keys).first { key in
                found[key] != wanted[key]
                    && (found[key]?.hasKeys != true || wanted[key]?.hasKeys != true)
            } ?? []
        throw finding(
            "gives \(found[key]?.kind ?? "nothing") for \(wanted[key]?.kind ?? "nothing")",
            "found  \(found.json())\nwanted \(wanted.json())")
    }

    func finding(_ kind: String, _ detail: String) -> ValueFinding {
        ValueFinding(kind: "\(step) \(kind)", story: (story + [detail]).joined(separator: "\n"))
    }
}

/// Passes a client's requests to a gateway, without a socket.
struct DirectTransport: AviaryTransport {
    let lone: LoneGateway

    func send(_ request: AviaryRequest, to endpoint: AviaryEndpoint, patience: Duration) async
        -> Result<AviaryAnswer, TransportFailure>
    {
        let methods: [Request.Method: HTTPMethod] = [
            .PUT: .put, .POST: .post, .PATCH: .patch, .DELETE: .delete,
        ]
        let response = await lone.send(
            methods[request.method] ?? .get, request.target, request.body,
            request.headers.map { ($0.key, $0.value) })
        let headers = ["Aviary-Node", "Aviary-Zxid", "ETag", "Content-Type"].compactMap { name in
            response.headers[name].map { (name, $0) }
        }
        return .success(
            AviaryAnswer(status: response.status, headers: headers, body: await response.wholeBody))
    }
}

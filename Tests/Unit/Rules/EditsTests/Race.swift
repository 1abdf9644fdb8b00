import History
import JSON
import Jute
import Simulation
import Testing
import ZnodeTree

@testable import APITypes
@testable import Access
@testable import Edits
@testable import Replica

/// A request that can be planned against any state.
struct Writer: CustomTestStringConvertible, Sendable {
    let testDescription: String
    /// The subtrees that it must leave alone.
    var except: [ZnodePath] = []
    let plan: @Sendable (PlanningContext) throws -> PlannedWrite?

    static func document(
        _ json: String, at path: ZnodePath = "/app",
        merges: Bool = true, mayDelete: Bool = true
    ) -> Writer {
        let request = "\(merges ? "PATCH" : "PUT") \(path) prune=\(mayDelete) \(json)"
        return Writer(testDescription: request) { basis in
            try DocumentChange(
                path: path, document: Document(json: Array(json.utf8)),
                merges: merges, ifMatch: merges || basis.tree.find(path) == nil ? nil : .any,
                mayDelete: mayDelete
            ).plan(basis).write(at: 0)
        }
    }

    /// An approved `PUT` of a document, after a write elsewhere in the subtree has overtaken it.
    static func overtakenDocument(_ json: String, at path: ZnodePath)
        -> Writer
    {
        Writer(testDescription: "overtaken PUT \(path) \(json)") {
            basis in
            var change = DocumentChange(
                path: path,
                document: try Document(json: Array(json.utf8)),
                merges: false, isDryRun: true)
            let preview = try change.plan(basis)
            change.isDryRun = false
            change.ifMatch = .tags([preview.planTag])
            var second = basis
            second.progress.addCollision()
            return try change.plan(second).write(at: 0)
        }
    }

    /// A rollback, or an import with other rules. With `wasOvertaken`, this is its second plan, after a
    /// write that has left its difference as it was.
    static func restore(
        _ path: ZnodePath, to target: DataTree, _ rules: TreeDifference.Rules,
        wasOvertaken: Bool = false
    ) -> Writer {
        let change = TreeChange(
            path: path, target: target, top: SubtreeRootEntry(path, in: target), rules: rules,
            skipsConflicts: true)
        return Writer(
            testDescription:
                "restore \(path) to \(Race.znodes(in: target)) \(rules) \(wasOvertaken)",
            except: rules.except
        ) { basis in
            var basis = basis
            if wasOvertaken { basis.progress.addCollision() }
            return try change.plan(basis).write(at: 0)
        }
    }

    static func undo(_ done: Race.Commit) -> Writer {
        Writer(testDescription: "undo \(done.transaction.zxid)") { basis in
            var reversal = try UndoPlanner(done.transaction, for: basis.credentials)
            for folder in done.transaction.changes.compactMap(\.path.parent)
            where done.tree.find(folder) != nil {
                reversal.earlierNotes[folder] =
                    DocumentNote(done.tree.value(at: folder)) ?? DocumentNote()
            }
            return try reversal.plan(basis).write(at: 0)
        }
    }

    /// A client of ZooKeeper, which knows nothing of notes and types. It overwrites no note.
    static func set(_ path: ZnodePath, _ text: String) -> Writer {
        Writer(testDescription: "set \(path) \(text)") { basis in
            var step = TransactionStep(.setData(path: path, data: Array(text.utf8), version: -1))
            step.isUpsert = true
            return basis.tree.find(path).flatMap(basis.tree.note) == nil
                ? PlannedWrite(write: .transaction([step])) : nil
        }
    }

    /// `aviary rm -r`, which leaves the key's entry in the note.
    static func remove(_ path: ZnodePath) -> Writer {
        Writer(testDescription: "rm \(path)") { _ in
            PlannedWrite(write: .delete(path, .none, recursive: true))
        }
    }

    /// Creates or writes an ephemeral.
    static func heartbeat(_ path: ZnodePath) -> Writer {
        Writer(testDescription: "heartbeat \(path)") { basis in
            let operation: Operation =
                basis.tree.find(path) == nil
                ? .create(CreateOperation(path: path, mode: .ephemeral(sequential: false)))
                : .setData(path: path, data: [0x78], version: -1)
            return PlannedWrite([operation])
        }
    }
}

/// A leader's tree and checks, on which writers overtake each other.
struct Race {
    struct Commit {
        let transaction: HistoricTransaction
        let tree: DataTree
    }

    enum Outcome: Equatable {
        /// The writer had no plan.
        case refused
        /// A guard has failed.
        case collided
        /// The result is that of the rivals, and then the writer.
        case ordered
        case wrong(String)
    }

    private(set) var tree = DataTree()
    /// The transactions that have changed something.
    private(set) var commits: [Commit] = []
    private var preparer = RequestPreparer()

    init(_ writers: [Writer] = []) {
        _ = apply(.createSession(timeoutMs: 1))
        for writer in writers { run(writer) }
    }

    /// The znodes of the document `/app`.
    var paths: [ZnodePath] { Self.paths(in: tree) }

    private static func paths(in tree: DataTree) -> [ZnodePath] {
        guard let top = tree.find("/app") else { return [] }
        var paths: [ZnodePath] = []
        tree.forEachFromLeaves(to: top) { znode in
            paths.append(tree.path(of: znode))
            return true
        }
        return paths
    }

    /// Plans a writer, runs its rivals, and then submits the plan.
    mutating func overtake(_ writer: Writer, by rivals: [Writer]) -> Outcome {
        let start = self
        guard let outdated = plan(writer) else { return .refused }
        for rival in rivals { run(rival) }
        let overtaken = self
        var inOrder = self
        guard submit(outdated) else { return .collided }
        let isAccepted = inOrder.run(writer)
        if keeps(writer.except, of: overtaken), isAccepted, document == inOrder.document {
            return .ordered
        }
        return .wrong(
            """
            before: \(start.znodes)
            writer: \(writer.testDescription)
            rivals: \(rivals.map(\.testDescription).joined(separator: "; "))
            result: \(znodes)
            wanted: \(isAccepted ? inOrder.znodes : "a refusal")
            """)
    }

    /// - Returns: False if the writer is refused.
    @discardableResult
    mutating func run(_ writer: Writer) -> Bool { plan(writer).map { submit($0) } ?? false }

    /// The value and the entry of each znode. A note is no value.
    private var keys: [ZnodePath: String] {
        var notes = KeyNotes(tree)
        return Dictionary(
            uniqueKeysWithValues: paths.map { path in
                let value = tree.value(at: path)
                let own = DocumentNote(value) == nil ? value : []
                return (path, "\(own) \(notes.effectiveEntry(of: path))")
            })
    }

    private func keeps(_ subtrees: [ZnodePath], of before: Race) -> Bool {
        let isExcepted = { (key: ZnodePath, _: String) in subtrees.contains(where: key.isAtOrBelow)
        }
        return keys.filter(isExcepted) == before.keys.filter(isExcepted)
    }

    private var document: [UInt8]? { RenderedDocument("/app", in: tree, .exact)?.body }

    private func plan(_ writer: Writer) -> PlannedWrite? {
        do {
            return try writer.plan(
                PlanningContext(tree: tree, credentials: Credentials(role: .owner)))
        } catch {
            #expect(error is Problem, "\(writer.testDescription)")
            return nil
        }
    }

    private mutating func submit(_ planned: PlannedWrite) -> Bool {
        let compiler = RequestCompiler(
            tree: tree, leaderTakesGuards: true, for: Caller(identities: []).restoring)
        do { return apply(try compiler.compile(planned.write).operation, planned.identities) } catch
        { return false }
    }

    private mutating func apply(_ operation: Operation, _ identities: [Identity] = []) -> Bool {
        let input = RequestPreparer.Input(
            session: SessionID(rawValue: 1), cxid: 0, identities: identities,
            operation: .success(operation)
        )
        let zxid = tree.lastApplied.next
        let record = preparer.prepare(input, zxid: zxid, time: 60_000 * zxid.rawValue, tree: tree)
        let result = tree.apply(record)
        if !result.changes.isEmpty {
            commits.append(Commit(transaction: HistoricTransaction(result), tree: tree))
        }
        return result.error == .ok
    }

    private var znodes: String { Self.znodes(in: tree) }

    static func znodes(in tree: DataTree) -> String {
        paths(in: tree).map { "\($0)=\(String(decoding: tree.value(at: $0), as: UTF8.self))" }
            .joined(separator: " ")
    }
}

import Jute
import Testing

@testable import History
@testable import ZnodeTree

@Suite struct HistoryIndexTests {
    static let record = "/aviary/outcomes/" + String(repeating: "7", count: 31)
    static let paths = [
        "/", "/aviary", "/aviary/outcomes", record, record + "a", record + "0", record + "0/below",
        record.dropLast() + "/x", "/aviary/outcomes-", "/b",
    ].map { ZnodePath(bytes: Array($0.utf8)) }

    /// Each kind of change of each path, twice in a transaction of its own.
    let transactions = Change.Kind.allCases.flatMap { kind in paths.dropFirst().map { (kind, $0) } }
        .enumerated().map { number, each in
            let znode = DataTree().attributes(of: ZnodeID(number: 0))
            let change = Change(
                kind: each.0, path: each.1, position: 0, znode: znode,
                parent: each.0.changesParent ? znode : nil)
            return HistoricTransaction(
                zxid: Zxid(rawValue: Int64(number)), time: 0, session: .none, operation: .multi,
                changes: [change, change])
        }

    @Test(arguments: [
        HistoryFilter.Scope.node, .attributes, .children, .childAttributes, .subtree,
    ])
    func `records of keys are found like other znodes`(scope: HistoryFilter.Scope) {
        var index = HistoryIndex()
        for (offset, each) in transactions.enumerated() {
            index.add(each, at: 2 * offset)
            index.removeLastTransaction(index.add(each, at: 2 * offset + 1))
        }
        for path in Self.paths {
            let subject = HistoryFilter(path, scope)
            let expected = transactions.filter(subject.matches).map(\.zxid)
            #expect(Set(index.places(of: subject).map(\.place.zxid)) == Set(expected), "\(path)")
        }
        var keys: [HistoryKey] = []
        index.forEachSortedList { key, places in
            keys.append(key)
            guard !key.isOfChildren else { return }
            let expected = transactions.enumerated()
                .filter { $0.element.changes[0].path == key.path }
                .map { RecordPosition(zxid: $0.element.zxid, offset: 2 * $0.offset) }
            #expect(places == expected, "\(key.path)")
        }
        #expect(keys == Set(keys).sorted())
        #expect(Self.paths.dropFirst().allSatisfy { keys.contains(HistoryKey($0)) })
    }
}

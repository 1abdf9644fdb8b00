import Jute

/// All access control lists. Each one is stored once and has a number, which znodes refer to.
///
/// The table counts how many znodes use a list. When no znode uses the list any more, it is
/// removed.
///
/// - Source: docs/internals/zookeeper/files.md, "ACL table".
struct ACLTable: Sendable {
    /// `world:anyone` with all permissions. Only built-in znodes have this number, and snapshots do
    /// not list it.
    static let open = UInt32.max
    /// `world:anyone` with the permission to read, used for `/zookeeper/config`.
    static let config: UInt32 = 1

    private struct Entry: Sendable {
        var list: [ACL]
        var uses: Int
    }

    /// Entries by number, in pages, so that a change copies only one page.
    private var pages: [[Entry]] = [[]]
    private var count: UInt32 = 0
    private var free: [UInt32] = []
    private var numbers = ShardedDictionary<[ACL], UInt32>()
    /// The list of the last `retain`. Most new znodes have the same list as the previous new znode.
    private var latest: (list: [ACL], number: UInt32)?
    /// The approximate memory of all lists, in bytes.
    private(set) var liveBytes = 0

    private static let pageSize: UInt32 = 256

    init() {
        append(Entry(list: [], uses: 1))
        append(Entry(list: [ACL(.read, .anyone)], uses: 0))
        numbers[[ACL(.read, .anyone)]] = Self.config
    }

    subscript(number: UInt32) -> [ACL] {
        number == Self.open ? ACL.open : entry(number).list
    }

    /// Returns the number of a list, and counts one more use of it. Adds the list if it is new.
    mutating func retain(_ list: [ACL]) -> UInt32 {
        if let latest, latest.list == list, entry(latest.number).uses > 0 {
            update(latest.number) { $0.uses += 1 }
            return latest.number
        }
        let number = numbers[list] ?? add(list)
        update(number) { $0.uses += 1 }
        latest = (list, number)
        return number
    }

    private mutating func add(_ list: [ACL]) -> UInt32 {
        let number = free.popLast() ?? append(Entry(list: [], uses: 0))
        // Lists are often compared with `ACL.open`. That is quick if they share its storage.
        update(number) { $0.list = list == ACL.open ? ACL.open : list }
        numbers[list] = number
        liveBytes += Self.size(of: list)
        return number
    }

    mutating func retain(number: UInt32) {
        if number != Self.open { update(number) { $0.uses += 1 } }
    }

    mutating func release(_ number: UInt32) {
        guard number != Self.open else { return }
        update(number) { $0.uses -= 1 }
        guard entry(number).uses == 0, number != Self.config else { return }
        numbers[entry(number).list] = nil
        liveBytes -= Self.size(of: entry(number).list)
        update(number) { $0.list = [] }
        free.append(number)
        if latest?.number == number { latest = nil }
    }

    private static func size(of list: [ACL]) -> Int {
        list.reduce(100) { $0 + 2 * MemoryLayout<ACL>.stride + $1.identity.id.utf8.count }
    }

    /// The numbers in use, ascending, without `open`.
    var used: [UInt32] {
        (Self.config..<count).filter { entry($0).uses > 0 }
    }

    private func entry(_ number: UInt32) -> Entry {
        pages[Int(number / Self.pageSize)][Int(number % Self.pageSize)]
    }

    private mutating func update(_ number: UInt32, _ change: (inout Entry) -> Void) {
        change(&pages[Int(number / Self.pageSize)][Int(number % Self.pageSize)])
    }

    @discardableResult
    private mutating func append(_ entry: Entry) -> UInt32 {
        if pages[pages.count - 1].count == Int(Self.pageSize) { pages.append([]) }
        pages[pages.count - 1].append(entry)
        count += 1
        return count - 1
    }
}

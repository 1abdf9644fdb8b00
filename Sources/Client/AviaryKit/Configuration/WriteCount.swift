import Synchronization

/// How many writes of a client were confirmed. Its subscriptions use other nodes, which may lack them.
package final class WriteCount: Sendable {
    private let count: Atomic<Int> = Atomic(0)

    package init() {}

    var value: Int { count.load(ordering: .acquiring) }

    func add() { count.add(1, ordering: .releasing) }
}

import Synchronization

/// The order in which a client tries its addresses, as their indices.
package final class AddressOrder: Sendable {
    private let order: Mutex<[Int]>
    let isRandom: Bool

    init(_ order: [Int], isRandom: Bool = false) {
        self.order = Mutex(order)
        self.isRandom = isRandom
    }

    /// All addresses, beginning with the last one that has worked. A random route shuffles the
    /// others each time. Otherwise a rolling restart would drive most clients to one node.
    func round(_ random: any RandomNumberGenerator) -> [Int] {
        var random = random
        return order.withLock { order in
            if isRandom { order = order.prefix(1) + order.dropFirst().shuffled(using: &random) }
            return order
        }
    }

    func prefer(_ index: Int) {
        order.withLock { order in
            guard let place = order.firstIndex(of: index), place > 0 else { return }
            order = Array(order[place...] + order[..<place])
        }
    }

    /// Moves on to the next address, unless another call has done so already.
    func failOver(_ index: Int) {
        order.withLock { if $0.first == index { $0.append($0.removeFirst()) } }
    }
}

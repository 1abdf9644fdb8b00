import Synchronization

/// The order in which a client tries its addresses, as their indices.
final class Route: Sendable {
    private let order: Mutex<[Int]>

    init(_ order: [Int]) { self.order = Mutex(order) }

    /// All addresses, beginning with the last one that has worked.
    var round: [Int] { order.withLock { $0 } }

    func prefer(_ index: Int) {
        order.withLock { order in
            guard let place = order.firstIndex(of: index), place > 0 else { return }
            order = Array(order[place...] + order[..<place])
        }
    }

    /// Moves on to the next address, unless another call has done so already.
    func leave(_ index: Int) {
        order.withLock { if $0.first == index { $0.append($0.removeFirst()) } }
    }
}

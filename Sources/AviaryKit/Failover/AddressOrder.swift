/// The order in which a client tries its addresses, as their indices.
struct AddressOrder {
    private var order: [Int]
    let isRandom: Bool

    init(_ order: [Int], isRandom: Bool = false) {
        self.order = order
        self.isRandom = isRandom
    }

    /// The address that the next request goes to.
    var first: Int? { order.first }

    /// All addresses, beginning with the last one that has worked. A random order shuffles the
    /// others each time. Otherwise a rolling restart would drive most clients to one node.
    mutating func nextRound(random: any RandomNumberGenerator) -> [Int] {
        var random = random
        if isRandom { order = order.prefix(1) + order.dropFirst().shuffled(using: &random) }
        return order
    }

    mutating func prefer(_ index: Int) {
        guard let place = order.firstIndex(of: index), place > 0 else { return }
        order = Array(order[place...] + order[..<place])
    }

    /// Moves on to the next address, unless another call has done so already.
    mutating func failOver(_ index: Int) {
        if order.first == index { order.append(order.removeFirst()) }
    }
}

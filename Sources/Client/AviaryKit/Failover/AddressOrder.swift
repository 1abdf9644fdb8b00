/// The order in which a client tries its nodes.
struct AddressOrder {
    private var order: [Endpoint]
    let isRandom: Bool
    /// The tag of the list of members that the order fits.
    private var tag: String

    init(_ order: [Endpoint], of nodes: KnownNodes, isRandom: Bool = false) {
        self.order = nodes.ranked(order)
        self.isRandom = isRandom
        tag = nodes.tag
    }

    /// The address that the next request goes to.
    var first: Endpoint? { order.first }

    /// All addresses, beginning with the last one that has worked. A random order shuffles the
    /// others each time. Otherwise a rolling restart would drive most clients to one node.
    mutating func nextRound(of nodes: KnownNodes, random: any RandomNumberGenerator) -> [Endpoint] {
        if exchange(&tag, with: nodes.tag) != tag { order = nodes.arranged(order) }
        var random = random
        let others = isRandom ? order.dropFirst().shuffled(using: &random)[...] : order.dropFirst()
        order = order.prefix(1) + nodes.ranked(others)
        return order
    }

    mutating func prefer(_ node: Endpoint) {
        guard let place = order.firstIndex(of: node), place > 0 else { return }
        order = Array(order[place...] + order[..<place])
    }

    /// Moves on to the next address, unless another call has done so already.
    mutating func failOver(_ node: Endpoint) {
        if order.first == node { order.append(order.removeFirst()) }
    }
}

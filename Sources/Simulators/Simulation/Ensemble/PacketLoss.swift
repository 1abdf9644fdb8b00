import Jute

/// A server that loses a share of its packets, and the delays that TCP makes of that.
struct PacketLoss {
    let server: PeerID
    let percent: Int
    /// Otherwise it loses only packets that it sends.
    let isInBothDirections: Bool

    /// By then, the connection has usually been replaced.
    private static let maxDelay: Int64 = 6_200

    private func affects(_ link: NetworkLink) -> Bool {
        link.from == server || isInBothDirections && link.to == server
    }

    /// How much later a packet arrives because TCP must send it again, after 200 ms and then ever more
    /// rarely. A packet that waits behind a lost one usually travels with it. Otherwise it needs the
    /// acknowledgement of that one first.
    func delay(on link: NetworkLink, isBehindLoss: Bool, using random: inout SeededGenerator)
        -> Int64
    {
        guard affects(link), !isBehindLoss || isInBothDirections && random.oneIn(8) else {
            return 0
        }
        return backOff(from: 200, using: &random)
    }

    /// The same for the handshake of a connection, which is repeated after a second.
    func handshakeDelay(on link: NetworkLink, using random: inout SeededGenerator) -> Int64 {
        affects(link) ? backOff(from: 1_000, using: &random) : 0
    }

    private func backOff(from first: Int64, using random: inout SeededGenerator) -> Int64 {
        var delay: Int64 = 0
        while delay < Self.maxDelay, Int.random(in: 0..<100, using: &random) < percent {
            delay = 2 * delay + first
        }
        return delay
    }
}

import Simulation
import TLS
import TLSTesting

/// TLS connections whose records are cut anywhere, and sometimes damaged.
struct Records {
    private let contexts: [TLSContext]

    init() throws {
        let authority = try TestAuthority()
        contexts = try TLSContext.Version.allCases.map {
            try authority.context("a", versions: [$0])
        }
    }

    /// The seed decides the cuts and the damage. The keys are new in each run.
    func take(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let context = contexts[Int.random(in: contexts.indices, using: &random)]
        let profile = TLSProfile(context, .server(hosts: ["127.0.0.1"]))
        let message = [UInt8](repeating: 7, count: .random(in: 1...40_000, using: &random))
        var isDamaged = false
        do throws(TLSError) {
            let received = try TLSPair(server: profile, client: profile).transfer(message) { sent in
                var bytes = sent
                if !bytes.isEmpty, Int.random(in: 0..<6, using: &random) == 0 {
                    bytes.mutate(using: &random)
                    isDamaged = true
                }
                return bytes.pieces(using: &random)
            }
            precondition(message.starts(with: received), "damaged bytes were delivered")
            precondition(isDamaged || received == message, "bytes were lost")
        } catch {
            precondition(isDamaged, "\(error)")
        }
    }
}

extension [UInt8] {
    /// The bytes, cut at random places.
    func pieces(using random: inout SeededGenerator) -> [[UInt8]] {
        var (pieces, rest) = ([[UInt8]](), self[...])
        while !rest.isEmpty {
            let size = Int.random(
                in: 1...(1 << Int.random(in: 0...13, using: &random)), using: &random)
            pieces.append(Array(rest.prefix(size)))
            rest = rest.dropFirst(size)
        }
        return pieces
    }
}

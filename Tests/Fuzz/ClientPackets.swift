import ClientProtocol
import ClientTesting
import Jute
import Simulation

/// The bytes of a whole connection of one of ZooKeeper's clients.
enum ClientPackets {
    private static let paths: [ZnodePath] = ["/a", "/a/b", "/", "", "/aviary", "/aviary/secret"]

    /// A handshake, some requests of all kinds, and a write between them.
    static func sample(with operation: Operation, using random: inout SeededGenerator) -> [UInt8] {
        var requests = (0..<6).map { _ in request(using: &random) }
        requests += [.create(CreateOperation(path: "/a")), operation].map {
            LoneService.request($0)
        }
        for index in requests.indices where Int.random(in: 0..<4, using: &random) == 0 {
            // The length stays right, so that the later requests are read too.
            var (payload, packet) = (Array(requests[index].dropFirst(4)), JuteWriter())
            payload.mutate(using: &random)
            packet.write(buffer: payload)
            requests[index] = packet.bytes
        }
        return LoneService.handshake(timeoutMs: 10_000) + requests.shuffled(using: &random).joined()
    }

    private static func request(using random: inout SeededGenerator) -> [UInt8] {
        let codes: [Int32] = [3, 4, 6, 8, 9, 11, 12, 17, 18, 22] + Array(100...107)
        let code = codes.randomElement(using: &random) ?? 0
        let path = paths.randomElement(using: &random) ?? .root
        return LoneService.request(code) { body in
            switch code {
            case 22:
                body.writeMultiHeader(type: 4, done: false)
                body.write(path: path)
                body.write(bool: true)
                body.writeMultiHeader(type: -1, done: true)
            case 100:
                body.write(int: 0)
                for text in ["digest", "ann:secret"] { body.write(string: text) }
            case 101, 105:
                body.write(zxid: .zero)
                for _ in 0..<5 { body.write(vector: paths) { $0.write(path: $1) } }
            case 102:
                body.write(string: #"username="ann",cnonce="\"",digest-uri="a/b",response=0"#)
            case 17, 18, 106:
                body.write(path: path)
                body.write(int: 1)
            default:
                body.write(path: path)
                body.write(bool: true)
            }
        }
    }

    static func take(_ bytes: [UInt8]) {
        var options = ClientOptions()
        options.saslPasswords = [Array("ann".utf8): []]
        let lone = LoneService(options)
        guard let connection = lone.accept() else { preconditionFailure("it is the first one") }
        lone.send(bytes, on: connection)
        lone.commit()
        lone.service.close(connection)
        let service = lone.service
        precondition(service.memoryBytes == 0 && service.watchCount == 0)
        precondition(service.outstandingWrites == 0)
    }
}

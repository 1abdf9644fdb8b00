import Testing

@testable import LocalUsers

@Suite struct SocketTableTests {
    private static let counters = "01 00000000:00000000 00:00000000 00000000"
    private static let mapped = "0000000000000000FFFF00000100007F"
    private let table = SocketTable(lines: [
        "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode",
        "   0: 0100007F:1C0D 0100007F:A000 \(counters)   100        0 11 1",
        "   1: 0100007F:A000 0100007F:1C0D \(counters)  1000        0 12 1",
        "   0: \(mapped):A001 \(mapped):1C0D \(counters)  1001        0 13 1",
    ])

    @Test(arguments: [(0xA000, 1_000), (0xA001, 1_001), (0xA002, nil)] as [(UInt16, UInt32?)])
    func `the owner is that of the client's end`(port: UInt16, user: UInt32?) {
        let (client, node) = (
            SocketTable.End(words: [0x0100_007F], port: port),
            SocketTable.End(words: [0x0100_007F], port: 0x1C0D)
        )
        #expect(table.socket(from: client, to: node)?.user == user)
    }
}

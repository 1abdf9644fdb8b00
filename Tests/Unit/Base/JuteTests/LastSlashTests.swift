import Jute
import Testing

@Test(arguments: [0, 0x2E, 0x30, 0xAF, 0xFF] as [UInt8])
func `the last slash is found at every place`(filler: UInt8) {
    for length in 0..<26 {
        var bytes = [UInt8](repeating: filler, count: length)
        #expect(ZnodePath(bytes: bytes).lastSlash == nil)
        for place in bytes.indices {
            bytes[place] = UInt8(ascii: "/")
            #expect(ZnodePath(bytes: bytes).lastSlash == place)
        }
    }
}

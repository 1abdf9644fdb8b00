import Foundation
import Testing

@testable import AviaryKit

struct TokenFileTests {
    private func token(_ text: String, savedAs encoding: String.Encoding) throws -> String {
        let file = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try #require(text.data(using: encoding)).write(to: file)
        defer { unlink(file.path) }
        return try TokenFile(file.path).reading.token
    }

    @Test(arguments: [String.Encoding.utf8, .utf16LittleEndian, .utf16BigEndian])
    func `a file with a mark gives its token`(encoding: String.Encoding) throws {
        #expect(try token("\u{FEFF}secret\r\n", savedAs: encoding) == "secret")
    }

    @Test(arguments: [String.Encoding.utf16LittleEndian, .utf32BigEndian, .isoLatin1])
    func `another encoding is named`(encoding: String.Encoding) {
        let error = #expect(throws: AviaryError.self) { try token("sécret", savedAs: encoding) }
        #expect(error?.description.contains("save it as UTF-8") == true)
    }
}

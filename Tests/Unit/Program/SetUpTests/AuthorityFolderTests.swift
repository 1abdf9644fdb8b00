import TLS
import TestSupport
import Testing

@testable import SetUp

@Suite struct AuthorityFolderTests {
    @Test(arguments: ["<key><ca>", "<ca><key>", "Bag Attributes\n<ca>\n<key>"], ["\n", "\r\n"])
    func `a key in the CA's certificate file is left out`(layout: String, lineEnd: String) throws {
        let scratch = try Scratch()
        let pair = try CertificateAuthority.create(days: 1)
        let key = String(decoding: pair.key, as: UTF8.self)
        let file = layout.replacing("<key>", with: key)
            .replacing("<ca>", with: String(decoding: pair.certificate, as: UTF8.self))
        _ = try scratch.write(file.replacing("\n", with: lineEnd), to: "ca.pem")
        _ = try scratch.write(key, to: "ca.key")
        #expect(try AuthorityFolder(scratch.path).pair().certificate == pair.certificate)
    }
}

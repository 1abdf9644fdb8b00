import TLS
import TLSTesting
import Testing

@Suite struct TLSTests {
    private let message = (0..<40_000).map { UInt8(truncatingIfNeeded: $0) }
    private let member = PeerCheck.server(hosts: ["127.0.0.1"])

    /// The error of a connection between two members; nil if it works.
    private func failure(server: TLSContext, client: TLSContext) -> String? {
        do throws(TLSError) {
            let pair = try TLSPair(server: .init(server, member), client: .init(client, member))
            return try pair.transfer(message) == message ? nil : "the message is missing"
        } catch {
            return error.description
        }
    }

    @Test func `an odd subject is not spelled like an ordinary one`() {
        func element(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] {
            [tag, UInt8(content.count)] + content
        }
        func name(_ text: String, tag: UInt8 = 12) -> [UInt8] {
            element(0x31, element(0x30, element(6, [0x55, 4, 3]) + element(tag, Array(text.utf8))))
        }
        func spelled(_ parts: [UInt8]...) -> String? {
            Certificate.javaSubjectString(element(0x30, Array(parts.joined())))
        }
        #expect(spelled(name("root"), name(" a,b")) == #"CN=\ a\,b,CN=root"#)
        #expect(spelled(name("root"), element(0x31, []), name("eve")) == nil)
        #expect(spelled(name("root", tag: 30)) == "2.5.4.3=#1e04726f6f74")
    }

    @Test(arguments: TLSContext.Version.allCases, [1, 7, 5_000])
    func `records may be cut anywhere`(version: TLSContext.Version, size: Int) throws {
        let authority = try TestAuthority()
        let pair = try TLSPair(
            server: TLSProfile(authority.context("a"), member),
            client: TLSProfile(authority.context("b", versions: [version]), member))
        let received = try pair.transfer(message) { bytes in
            stride(from: 0, to: bytes.count, by: size).map { Array(bytes[$0...].prefix(size)) }
        }
        #expect(received == message)
        #expect(pair.server.peer?.subject == "CN=b" && pair.client.peer?.subject == "CN=a")
    }

    @Test(arguments: TLSContext.Version.allCases)
    func `only a member's certificate is accepted, on either side`(
        version: TLSContext.Version
    ) throws {
        let (authority, other) = (try TestAuthority(), try TestAuthority())
        let good = try authority.context("good", versions: [version])
        let bad: [(TLSContext, reason: String)] = [
            (try other.context("stranger", trusting: authority), "issuer is unknown"),
            (try authority.context("127.0.0.1", for: .client), "intended purpose"),
            (try authority.context("x", for: .member(hosts: ["10.0.0.1"])), "not valid for 127"),
            (try authority.context("old", days: -1), "expired"),
        ]
        #expect(failure(server: good, client: good) == nil)
        try TLSProfile(good, member).checkOwnCertificate()
        for (context, reason) in bad {
            #expect(throws: TLSError.self) { try TLSProfile(context, member).checkOwnCertificate() }
            #expect(failure(server: good, client: context)?.contains(reason) == true, "\(reason)")
            #expect(failure(server: context, client: good)?.contains(reason) == true, "\(reason)")
        }
        let none = try TLSContext(.init(authorities: KeyFile(authority.path("ca"))))
        #expect(failure(server: good, client: none) != nil)
    }

    @Test(arguments: TLSContext.Version.allCases, [false, true])
    func `a client needs a certificate only if it is required`(
        version: TLSContext.Version, isRequired: Bool
    ) throws {
        let server = try TestAuthority().context("a", versions: [version])
        let pair = try TLSPair(
            server: TLSProfile(server, .client(isRequired: isRequired)),
            client: TLSProfile(TLSContext(.init()), .none))
        let outcome = Result { try pair.transfer(message) }.mapError { _ in TLSError("refused") }
        #expect(outcome == (isRequired ? .failure(TLSError("refused")) : .success(message)))
        #expect(pair.server.peer == nil)
    }

    @Test func `a large certificate is refused before it is parsed`() throws {
        let authority = try TestAuthority()
        let hosts = ["127.0.0.1"] + (0..<100).map { String(repeating: "n", count: 90) + "\($0)" }
        let large = try authority.context("large", for: .member(hosts: hosts))
        #expect(
            failure(server: try authority.context("a"), client: large)?.contains("8 KiB") == true)
    }

    @Test func `a hello that never ends is refused`() throws {
        let server = try TLSStream(.server, TLSProfile(TestAuthority().context("a"), member))
        func send(_ content: [UInt8]) throws -> Bool {
            ([22, 3, 1, UInt8(content.count >> 8), UInt8(content.count & 255)] + content)
                .withUnsafeBytes(server.receive)
            return try server.handshake()
        }
        #expect(try !send([1, 0xFF, 0xFF, 0xFF]))
        let piece = [UInt8](repeating: 0, count: 16_000)
        #expect(throws: TLSError.self) { for _ in 0..<4 { _ = try send(piece) } }
    }

    @Test func `changed files are used only if they are complete`() throws {
        let authority = try TestAuthority()
        let context = try authority.context("a")
        #expect(try !context.reload())
        try authority.write(Array("-----BEGIN CERT".utf8), as: "a")
        #expect(throws: TLSError.self) { try context.reload() }
        #expect(try !context.reload())
        #expect(failure(server: context, client: context) == nil)
        try authority.issue("a", for: .member(hosts: ["new.test", "::1"]))
        #expect(try context.reload())
        #expect(context.certificate?.hosts == ["new.test", "::1"])
    }

    @Test func `a file that cannot be used is named`() throws {
        let authority = try TestAuthority()
        try authority.write([0xFE, 0xED, 0xFE, 0xED, 0], as: "java")
        for (name, problem) in [
            ("missing", "No such file"), ("ca", "its private key"), ("java", "keytool"),
        ] {
            let error = #expect(throws: TLSError.self) {
                try TLSContext(.init(certificate: KeyFile(authority.path(name))))
            }
            #expect(error?.description.hasPrefix(authority.path(name)) == true)
            #expect(error?.description.contains(problem) == true)
        }
    }
}

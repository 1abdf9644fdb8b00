import JSON
import JWT
import TLSTesting
import Testing

@Suite struct VerificationTests {
    private var terms = TokenRequirements(url: "https://id", audience: "us")

    init() throws { terms.keys = try keys(SampleTokens.keys) }

    private func keys(_ text: String) throws -> [SigningKey] {
        SigningKey.all(in: try JSONParser.parse(Array(text.utf8)))
    }

    /// A token with one piece of its text replaced. Single quotes stand for double ones.
    private func token(_ old: String, _ new: String) -> String {
        [
            "{'alg':'RS256','kid':'r'}", "{'iss':'https://id','aud':'us','sub':'ann','exp':2000}",
            "signed",
        ].map {
            Base64URL.encode(Array($0.replacing(old, with: new).replacing("'", with: "\"").utf8))
        }.joined(separator: ".")
    }

    private func verdict(
        _ token: String, isSigned: SignatureCheck? = { $2 == Array("signed".utf8) }
    ) -> String {
        do {
            return try verify(Array(token.utf8), by: [terms], now: 1_000_000, isSigned: isSigned)
                .name
        } catch {
            return error.check.rawValue
        }
    }

    @Test(arguments: [
        ("'r'", "'r','crit':['b64']", "form"), ("'r'", "'r','alg':'none'", "form"),
        ("'ann'", #"'ann','s\u0075b':'bob'"#, "form"), ("2000}", "2000}{}", "form"),
        ("'r'", "'r','typ':'logout+jwt'", "type"), ("'r'", "'r','typ':1", "type"),
        ("'r'", "'r','cty':'JWT'", "type"),
        ("2000", "2000,'events':{}", "type"), ("2000", "2000,'cnf':{}", "type"),
        ("'r'", "'r','typ':'application/AT+JWT'", "ann"),
        ("RS256", "none", "algorithm"), ("RS256", "HS256", "algorithm"),
        ("RS256", "rs256", "algorithm"), ("'alg'", "'x'", "algorithm"),
        ("//id", "//id/", "issuer"), ("//id", "//ID", "issuer"),
        ("'https://id'", "['https://id']", "issuer"),
        ("'us'", "'use'", "audience"), ("'us'", "[]", "audience"), ("'aud'", "'x'", "audience"),
        ("'us'", "['x','us'],'azp':'x'", "ann"),
        ("2000", "940", "expired"), ("2000", "941", "ann"), ("2000", "2000.5", "ann"),
        ("2000", "-1e999", "expired"),
        ("2000", "87460", "ann"), ("2000", "87461", "lifetime"), ("2000", "1e999", "lifetime"),
        ("2000", "'2000'", "lifetime"), ("'exp'", "'x'", "lifetime"),
        ("2000", "2000,'nbf':1060", "ann"), ("2000", "2000,'nbf':1061", "early"),
        ("2000", "2000,'nbf':'0'", "early"),
        ("'r'", "'new','jku':'https://id'", "key"), ("'r'", "'e'", "key"), ("'kid'", "'x'", "ann"),
        ("signed", "forged", "signature"), ("signed", "", "signature"),
        ("'sub'", "'x'", "subject"), ("'ann'", "''", "subject"), ("'ann'", "7", "subject"),
        ("ann", #"a\nn"#, "subject"),
    ])
    func `each check refuses what it must`(old: String, new: String, expected: String) {
        #expect(verdict(token(old, new)) == expected)
    }

    @Test func `a token has one spelling and a limit`() {
        let good = token("signed", "signed?")
        for bad in [
            good + "==", good + ".", " " + good,
            token("ann", String(repeating: "a", count: 12_300)),
        ] {
            #expect(verdict(bad) == "form")
        }
    }

    @Test mutating func `a person needs a verified address and the right client`() {
        terms.nameClaim = "email"
        terms.isForSignIn = true
        #expect(verdict(token("'us'", "['x','us']")) == "audience")
        #expect(verdict(token("2000", "2000,'email':'a@b','email_verified':true")) == "a@b")
        #expect(verdict(token("2000", "2000,'email':'a@b','email_verified':false")) == "name")
        #expect(verdict(token("2000", "2000,'email':'a@b'")) == "name")
        #expect(verdict(token("'us'", "['x','us'],'azp':'x'")) == "audience")
    }

    @Test(arguments: [SampleTokens.rsa, SampleTokens.elliptic])
    func `a real signature covers every byte`(token: String) {
        #expect(verdict(token, isSigned: nil) == "ann")
        for index in 0..<token.utf8.count {
            var bytes = Array(token.utf8)
            bytes[index] ^= 1
            #expect(throws: TokenRefusal.self) { try verify(bytes, by: [terms], now: 1_000_000) }
        }
        let zeros =
            token.split(separator: ".").map(String.init).prefix(2) + [
                Base64URL.encode([UInt8](repeating: 0, count: 64))
            ]
        #expect(verdict(zeros.joined(separator: "."), isSigned: nil) == "signature")
    }

    @Test(arguments: [
        ("AQAB", "AQ"), ("RSA", "oct"), ("verify", "encrypt"), (#""r""#, #""r","use":"enc""#),
        (#""r""#, #""r","alg":"PS256""#), (#""n":"#, #""n":"AQAB","m":"#),
    ])
    func `an unfit key is left out`(old: String, new: String) throws {
        #expect(try keys(SampleTokens.keys.replacing(old, with: new)).map(\.id) == ["e"])
    }
}

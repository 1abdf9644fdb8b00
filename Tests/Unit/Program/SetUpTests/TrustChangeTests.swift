import TLS
import Testing

@testable import SetUp

struct TrustChangeTests {
    @Test(
        arguments: [
            (["old"], true, nil), (["old", "new"], true, nil), (["company"], false, nil),
            (["old", "company"], false, ["new", "company"]), (["new"], false, nil),
        ] as [([String], Bool, [String]?)])
    func `a store loses the earlier CA, and keeps another one`(
        store: [String], isDropped: Bool, bundle: [String]?
    ) throws {
        var made: [String: [UInt8]] = [:]
        for name in ["old", "new", "company"] {
            made[name] = try CertificateAuthority.create(days: 1).certificate
        }
        func file(_ names: [String]) -> [UInt8] { names.flatMap { made[$0] ?? [] } }
        let read = try TLSContext.authorities(in: KeyFile("store", content: file(store)))
        let change = TrustChange(
            to: file(["new"]), from: [file(["old"]), file(["new"])], stores: ["key": read],
            keyStore: nil)
        #expect(change.dropped == (isDropped ? ["key"] : []))
        #expect(change.bundles["key"] == bundle.map(file))
        let company = try #require(Certificate(pem: file(["company"]))).subject
        #expect(change.lines.contains("key still trusts \(company).") == store.contains("company"))
    }

    @Test(arguments: [false, true])
    func `a certificate of the earlier CA is replaced too`(isNew: Bool) throws {
        let old = try CertificateAuthority.create(days: 1)
        let served = try CertificateAuthority(old).issue("a", for: .member(hosts: ["a"]), days: 1)
        let change = TrustChange(
            to: try (isNew ? CertificateAuthority.create(days: 1) : old).certificate,
            from: [old.certificate], stores: [:],
            keyStore: Certificate(pem: served.certificate))
        #expect(change.dropped.contains("ssl.keyStore.location") == isNew)
    }
}

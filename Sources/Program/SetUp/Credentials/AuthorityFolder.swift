import Commands
import Storage
package import TLS
import Text

/// The folder of `aviary certificates`. It prints a line for each file that it writes or keeps.
package struct AuthorityFolder {
    package let directory: String
    private let disk: any Disk

    init(_ directory: String, on disk: any Disk = PosixDisk()) {
        self.directory = directory
        self.disk = disk
    }

    package func path(_ name: String) -> String { directory + "/" + name }

    func has(_ name: String) throws -> Bool { try disk.exists(path(name)) }

    /// The names of the files with this ending, without it.
    func names(endingWith ending: String) throws -> [String] {
        try disk.names(in: directory).filter { $0.hasSuffix(ending) }
            .map { String($0.dropLast(ending.count)) }.sorted()
    }

    /// Makes the folder and the authority if they are missing.
    func authority() throws -> CertificateAuthority {
        try disk.makeDirectory(directory)
        if try !has("ca.pem"), try !has("ca.key") {
            let pair = try CertificateAuthority.create(days: 3_650)
            try write("ca.key") { pair.key }
            try write("ca.pem") { pair.certificate }
        }
        let pair = try pair()
        try pair.testHandshake(for: [])
        return try CertificateAuthority(pair)
    }

    /// The pair's certificate is public, so it leaves out a key that ca.pem also contains.
    package func pair() throws -> CertificateAuthority.Pair {
        guard let certificate = try disk.content(of: path("ca.pem")),
            let key = try disk.content(of: path("ca.key"))
        else {
            throw TLSError(
                "\(directory) needs both ca.pem and ca.key: name the folder where you keep them")
        }
        for (name, content) in [("ca.pem", certificate), ("ca.key", key)]
        where TextDecoder.utf8(of: content).contains(0) {
            throw TLSError("\(path(name)) \(EncodingError.zeroBytes)")
        }
        let pair = CertificateAuthority.Pair(
            certificate: PEM.publicPart(of: certificate),
            key: Array(TextDecoder.lines(of: key).joined(separator: [0x0A])) + [0x0A])
        if pair.certificate.isEmpty {
            throw TLSError("\(path("ca.pem")) has no certificate in the format PEM")
        }
        do { _ = try CertificateAuthority(pair) } catch { throw TLSError("\(directory): \(error)") }
        return pair
    }

    func certificates(of authority: CertificateAuthority) throws -> [String: CertificatePlan
        .Existing]
    {
        var found: [String: CertificatePlan.Existing] = [:]
        for name in try names(endingWith: ".pem") where name != "ca" {
            found[name] = CertificatePlan.Existing()
            do {
                let pem = try disk.content(of: path(name + ".pem")) ?? []
                guard let certificate = Certificate(pem: pem) else { continue }
                found[name] = CertificatePlan.Existing(
                    hosts: certificate.hosts, expiry: certificate.expiry,
                    isOwn: certificate.subject == "CN=\(name)" && authority.hasIssued(pem))
            } catch {
                warn("\(error)")
            }
        }
        return found
    }

    /// The names of all clients so far, also of those whose files were deleted.
    func knownClients() throws -> Set<String> {
        let lines = TextDecoder.lines(of: try disk.content(of: path("issued")) ?? [])
        return Set(lines.filter { !$0.isEmpty }.map { String(decoding: $0, as: UTF8.self) })
    }

    func save(knownClients names: Set<String>) throws {
        guard try names != knownClients() else { return }
        try disk.replaceContent(
            of: path("issued"), with: names.sorted().flatMap { ($0 + "\n").utf8 })
    }

    /// - Returns: False if `tokens` has a line for this client already, even in a comment.
    func add(_ line: TokensLine) throws -> Bool {
        let before = try disk.content(of: path("tokens")) ?? Array("# name role proof\n".utf8)
        let words = before.split { $0 <= 0x20 }
        if words.contains(where: { $0.elementsEqual("CN=\(line.name)".utf8) }) { return false }
        try write("tokens", replacing: true) { before + line.addition(to: before) }
        return true
    }

    func write(_ name: String, replacing: Bool = false, _ content: () throws -> [UInt8]) throws {
        guard try replacing || !has(name) else { return print("kept  \(path(name))".printable) }
        try disk.replaceContent(of: path(name), with: try content())
        print("wrote \(path(name))".printable)
    }
}

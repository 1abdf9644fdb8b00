package import APITypes
package import JSON

/// The clients in the access list, and the rules for changing them.
package struct ClientRegistry: Equatable, Sendable {
    package struct Credential: Equatable, Sendable {
        package fileprivate(set) var principal: Principal
        package let created: Int64
        package var expires: Int64?
        /// The administrator's name. A stored list may lack it.
        package var maker: String?

        package func isValid(at now: Int64) -> Bool { now < expires ?? .max }
    }

    /// A request for a token.
    package struct TokenRequest: Sendable {
        package let name: String
        /// Empty to keep those of the replaced token.
        package var rights: [String]
        /// In milliseconds, like `overlap`.
        var lifetime: Int64?
        /// For how long the earlier credentials of this name stay valid; nil if the name must be new.
        package var overlap: Int64?

        package init(
            name: String, rights: [String] = [], lifetime: Int64? = nil, overlap: Int64? = nil
        ) {
            self.name = name
            self.rights = rights
            self.lifetime = lifetime
            self.overlap = overlap
        }
    }

    package private(set) var credentials: [Credential] = []
    /// The proofs that came from a tokens file. Their lines never count again.
    package private(set) var takenOver: Set<Principal.Proof> = []

    /// The tokens of an ensemble begin with this text. So even a node without data recognizes them.
    package static let tokenPrefix: String = "avy_"
    /// For how long an expired credential is still listed.
    private static let grace: Int64 = 30 * 86_400_000

    package init() {}

    static func check(name: String) throws(Problem) {
        guard name.utf8.count <= 64, name.first.map({ $0.isLetter || $0.isNumber }) == true,
            name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "._-@+".contains($0)) })
        else {
            throw Problem(
                .badRequest,
                "A name has at most 64 ASCII letters, digits and ._-@+, and begins with a letter or a digit."
            )
        }
    }

    /// The names that have a valid credential, or a line of `file` that counts, in order.
    package func names(at now: Int64, beside file: TokensFileEntries = TokensFileEntries())
        -> [String]
    {
        let valid =
            credentials.filter { $0.isValid(at: now) }.map(\.principal) + activeEntries(of: file)
        return Set(valid.map(\.name)).sorted()
    }

    /// The lines of a tokens file that still count.
    package func activeEntries(of file: TokensFileEntries) -> [Principal] {
        let judged = takenOver.union(credentials.map(\.principal.proof))
        return file.all.filter { !judged.contains($0.proof) }
    }

    /// - Returns: The names of the lines that were new.
    package mutating func importTokensFile(_ file: TokensFileEntries, now: Int64) throws(Problem)
        -> [String]
    {
        let (lines, known) = (activeEntries(of: file), names(at: now))
        if let line = lines.first(where: { known.contains($0.name) }) {
            throw Problem(
                .nameExists,
                "The ensemble and http.tokens both have the name \(line.name). Rename or delete its line."
            )
        }
        credentials += lines.map { Credential(principal: $0, created: now) }
        takenOver.formUnion(lines.map(\.proof))
        return Set(lines.map(\.name)).sorted()
    }

    /// Also drops the credentials that have long expired, if `isClockTrusted`.
    package mutating func add(
        _ order: TokenRequest, hash: String, by maker: String? = nil,
        beside file: TokensFileEntries, now: Int64,
        isClockTrusted: Bool = true
    ) throws(Problem) -> Credential {
        let earlier = credentials.filter { $0.principal.name == order.name }
        try check(order, earlier: earlier, file, now: now)
        let rights = order.rights.isEmpty ? earlier.last?.principal.rights ?? [] : order.rights
        // A token that had an end must not become endless by its replacement.
        let inherited =
            order.overlap == nil
            ? nil : earlier.last.flatMap { old in old.expires.map { $0 - old.created } }
        let new: Credential
        do {
            new = Credential(
                principal: try TokensFileEntries.parsePrincipal(
                    name: order.name, proof: hash, rights: rights),
                created: now, expires: (order.lifetime ?? inherited).map { now + $0 }, maker: maker)
        } catch {
            throw Problem(.badRequest, "The rights cannot be used: \(error.description).")
        }
        credentials =
            credentials.compactMap { old in
                guard old.principal.name == order.name else {
                    return !isClockTrusted || old.isValid(at: now - Self.grace) ? old : nil
                }
                var old = old
                old.expires = min(old.expires ?? .max, now + (order.overlap ?? 0))
                return old.isValid(at: now) ? old : nil
            } + [new]
        return new
    }

    private func check(
        _ order: TokenRequest, earlier: [Credential], _ file: TokensFileEntries, now: Int64
    )
        throws(Problem)
    {
        let name = order.name
        try requireNoLine(for: name, in: file)
        if order.overlap != nil {
            if earlier.isEmpty { throw Problem(.noName, "There is no name \(name) to replace.") }
            return
        }
        try Self.check(name: name)
        if earlier.contains(where: { $0.isValid(at: now) }) {
            throw Problem(
                .nameExists, "The name \(name) exists. Choose another name, or replace its token.")
        }
    }

    /// Replaces the rights of all credentials of a name, which keep their proofs and their ends.
    ///
    /// - Returns: The newest credential's client, before and after.
    package mutating func setRights(
        _ rights: [String], of name: String, beside file: TokensFileEntries
    )
        throws(Problem) -> (old: Principal, new: Principal)
    {
        try requireNoLine(for: name, in: file)
        let own = credentials.indices.filter { credentials[$0].principal.name == name }
        guard let last = own.last, case let old = credentials[last].principal else {
            throw Problem(
                .noName,
                "No token or certificate has the name \(name). `aviary access list` shows the names. A rule for JWTs is replaced with `aviary access add --replace`."
            )
        }
        for index in own {
            do {
                credentials[index].principal = try TokensFileEntries.parsePrincipal(
                    name: name, proof: credentials[index].principal.proof.text, rights: rights)
            } catch {
                throw Problem(.badRequest, "The rights cannot be used: \(error.description).")
            }
        }
        return (old, credentials[last].principal)
    }

    /// Leaves a credential only the rights that another version of it has too.
    mutating func narrow(_ credential: Credential, to other: Principal) {
        guard let index = credentials.firstIndex(of: credential) else { return }
        let own = credential.principal
        let grants =
            own.grants.filter(other.covers)
            + other.grants.filter { own.covers($0) && !own.grants.contains($0) }
        credentials[index].principal = Principal(
            name: own.name, role: grants.first?.role ?? .none, proof: own.proof,
            subtree: grants.first?.subtree, further: Array(grants.dropFirst()))
    }

    package mutating func revoke(_ name: String, beside file: TokensFileEntries) throws(Problem) {
        try requireNoLine(for: name, in: file)
        guard credentials.contains(where: { $0.principal.name == name }) else {
            throw Problem(.noName, "There is no name \(name). Nothing was revoked.")
        }
        credentials.removeAll { $0.principal.name == name }
    }

    /// Keeps only the credentials that a later state has too, as they are there.
    mutating func restrict(to later: ClientRegistry) {
        let proofs = Set(credentials.map(\.principal.proof))
        credentials = later.credentials.filter { proofs.contains($0.principal.proof) }
        takenOver.formUnion(later.takenOver)
    }

    /// This list's entry for a credential of another state, perhaps with another end.
    func version(of other: Credential) -> Credential? {
        credentials.first {
            $0.created == other.created && $0.principal.proof == other.principal.proof
        }
    }

    /// Removes credentials, and lets no other one end later than it does in another state.
    mutating func restrict(to other: ClientRegistry, removing revoked: [Credential]) {
        credentials = credentials.filter { !revoked.contains($0) }.map { own in
            var own = own
            own.expires = [own.expires, other.version(of: own)?.expires].compactMap(\.self).min()
            return own
        }
        takenOver.formUnion(other.takenOver.subtracting(other.credentials.map(\.principal.proof)))
    }

    private func requireNoLine(for name: String, in file: TokensFileEntries) throws(Problem) {
        if name == "admin-token" {
            throw Problem(
                .nameInFile,
                "Each node has its own admin-token. To replace it, delete its file and restart the node."
            )
        }
        guard activeEntries(of: file).contains(where: { $0.name == name }) else { return }
        throw Problem(
            .nameInFile,
            """
            Nothing was changed, because \(name) has a line in http.tokens. Delete that line on every node, or \
            take the file over with `aviary access enable`.
            """)
    }
}

extension ClientRegistry {
    /// An entry that cannot be read gives no rights.
    init(_ json: JSONValue) {
        credentials = json[all: "credentials"].compactMap { entry in
            let principal = try? TokensFileEntries.parsePrincipal(
                name: entry["name"]?.string ?? "", proof: entry["proof"]?.string ?? "",
                rights: entry[all: "rights"].compactMap(\.string))
            return principal.map {
                Credential(
                    principal: $0, created: entry["created"]?.integer ?? 0,
                    expires: entry["expires"]?.integer, maker: entry["maker"]?.string)
            }
        }
        takenOver = Set(
            json[all: "takenOver"].compactMap {
                try? TokensFileEntries.parseProof(Array(($0.string ?? "").utf8))
            })
    }

    package func write(to json: inout JSONWriter) {
        json.objects("credentials", elements: credentials) { json, entry in
            json.member("name", entry.principal.name)
            json.member("proof", entry.principal.proof.text)
            json.member("rights", entry.principal.rights)
            json.member("created", entry.created)
            json.member("expires", ifPresent: entry.expires)
            json.member("maker", ifPresent: entry.maker)
        }
        json.member("takenOver", takenOver.map(\.text).sorted())
    }
}

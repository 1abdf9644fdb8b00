import APITypes
package import Jute
import Text

/// What a client may do at all. Each role includes the roles before it. ACLs apply in addition.
package enum Role: String, CaseIterable, Comparable, Sendable {
    case none, read, write, owner, admin

    package static func < (one: Role, other: Role) -> Bool { one.rank < other.rank }

    private var rank: Int {
        switch self {
        case .none: 0
        case .read: 1
        case .write: 2
        case .owner: 3
        case .admin: 4
        }
    }
}

/// The owner of a token or of a client certificate: one line of the file `http.tokens`.
package final class Principal: Equatable, Sendable {
    package enum Proof: Hashable, Sendable {
        /// The SHA-256 of a bearer token. The token itself is not stored.
        case token(Digest)
        /// The subject of a certificate, as bytes. Different subjects can be equal as `String`s.
        case subject([UInt8])
        /// An alternative name of a certificate, with its kind in front.
        case otherName([UInt8])

        package init(subject: String) { self = .subject(Array(subject.utf8)) }
        package init(token: some Collection<UInt8>) { self = .token(Digest.sha256(Array(token))) }

        /// As in the file.
        package var text: String {
            switch self {
            case .token(let hash): hash.hexadecimal
            case .subject(let name), .otherName(let name): String(decoding: name, as: UTF8.self)
            }
        }
    }

    package let name: String
    /// The highest role. It applies to requests that name no znode.
    package let role: Role
    package let proof: Proof
    /// The role at a znode is the highest one of the grants at or above it.
    package let grants: [Grant]
    /// Nil unless the token is a JWT.
    package let issued: IssuedIdentity?

    package struct Grant: Equatable, Sendable {
        package let role: Role
        /// Nil if the line names none, which means the whole tree.
        package let subtree: ZnodePath?

        package init(role: Role, subtree: ZnodePath?) {
            self.role = role
            self.subtree = subtree
        }

        /// What ACLs of the scheme `right` are compared with.
        package var identity: Identity? {
            if role == .admin { return Right.all }
            guard let subtree, let role = Right.Role(rawValue: role.rawValue) else { return nil }
            return Right(role, subtree)?.identity
        }
    }

    package init(
        name: String, role: Role, proof: Proof, subtree: ZnodePath? = nil, further: [Grant] = [],
        issued: IssuedIdentity? = nil
    ) {
        self.issued = issued
        self.name = name
        self.proof = proof
        grants =
            (role == .none && !further.isEmpty ? [] : [Grant(role: role, subtree: subtree)])
            + further
        self.role = grants.map(\.role).max() ?? role
    }

    /// The first subtree; nil if the client may use the whole tree.
    package var subtree: ZnodePath? { grants.first?.subtree }

    /// Each grant as `role` or `role:subtree`.
    package var rights: [String] {
        grants.map { grant in
            guard let subtree = grant.subtree, grant.role > .none else {
                return grant.role.rawValue
            }
            return grant.role.rawValue + ":" + String(decoding: subtree.bytes, as: UTF8.self)
        }
    }

    package func role(at path: ZnodePath) -> Role {
        grants.reduce(.none) { highest, grant in
            grant.role > highest && grant.subtree.map(path.isAtOrBelow) != false
                ? grant.role : highest
        }
    }

    /// Whether this client may do all that a grant allows. A secret needs a right for exactly its path.
    func covers(_ grant: Grant) -> Bool {
        grants.contains {
            $0.role == .admin || $0.role >= grant.role && $0.subtree == grant.subtree
        }
    }

    /// Nil for a JWT that matches no rule. Anybody can get such names, so they get no limits of their own.
    package var knownName: String? { issued?.rules.isEmpty == true ? nil : name }

    package static func == (one: Principal, other: Principal) -> Bool {
        (one.name, one.proof, one.grants) == (other.name, other.proof, other.grants)
    }
}

/// The content of the file `http.tokens`.
///
/// - Source: docs/appendices/by-hand.md, "Tokens files and certificates".
package struct TokensFileEntries: Equatable, Sendable {
    package struct Mistake: Error {
        let description: String
    }

    private var byProof: [Principal.Proof: Principal] = [:]

    /// What is wrong with the lines that were left out. The texts never repeat a part of a line,
    /// because it might be a token instead of its hash.
    package private(set) var mistakes: [String] = []

    package init() {}

    /// Reads lines of the form `name role proof [subtree]`. A wrong line gives no rights, and
    /// neither do two lines with the same proof. The other lines still count, so a mistake cannot
    /// prevent a revocation.
    package init(parsing content: [UInt8]) {
        let lines = TextDecoder.lines(of: content)
        var firstLines: [Principal.Proof: Int] = [:]
        for (number, line) in zip(1..., lines) {
            do throws(Mistake) {
                let words = try TokensFileEntries.words(of: line[...])
                if words.isEmpty { continue }
                let principal = try TokensFileEntries.parsePrincipal(words)
                if let first = firstLines[principal.proof] {
                    byProof[principal.proof] = nil
                    throw Mistake(description: "line \(first) has the same token or subject")
                }
                firstLines[principal.proof] = number
                byProof[principal.proof] = principal
            } catch {
                mistakes.append("line \(number): \(error.description)")
            }
        }
    }

    /// The names whose lines were added, changed or removed since an earlier version, in order.
    package func changedNames(since earlier: TokensFileEntries) -> [String] {
        let all = Array(byProof.values) + earlier.byProof.values
        return Set(all.filter { self[$0.proof] != earlier[$0.proof] }.map(\.name)).sorted()
    }

    /// Equal for files that give the same rights, whatever their comments and their order.
    package var digest: String {
        let lines = byProof.values.map { principal in
            let proof = Array(principal.proof.text.utf8)
            let grants = principal.grants.map { "\($0.role.rawValue):\($0.subtree ?? .root)" }
            let words = ["", principal.name] + grants.sorted()
            return Digest.sha256(proof + words.joined(separator: "\n").utf8).hexadecimal
        }
        return Digest.sha256(Array(lines.sorted().joined().utf8)).hexadecimal
    }

    package func hasName(_ name: String) -> Bool { byProof.values.contains { $0.name == name } }

    /// Whether lines with this name give different rights.
    package func hasSeveralRights(for name: String) -> Bool {
        let grants = byProof.values.filter { $0.name == name }.map(\.grants)
        return grants.contains { $0 != grants.first }
    }

    package subscript(proof: Principal.Proof) -> Principal? { byProof[proof] }

    package func filter(_ isKept: (Principal.Proof) -> Bool) -> TokensFileEntries {
        var kept = self
        kept.byProof = byProof.filter { isKept($0.key) }
        return kept
    }

    package var all: [Principal] {
        byProof.values.sorted { ($0.name, $0.proof.text) < ($1.name, $1.proof.text) }
    }

    /// Reads what `Proof.text` and `Principal.rights` have written.
    package static func parsePrincipal(name: String, proof: String, rights: [String])
        throws(Mistake)
        -> Principal
    {
        let plain = rights.filter { !$0.utf8.contains(UInt8(ascii: ":")) }
        guard !rights.isEmpty, plain.count <= 1 else {
            throw Mistake(
                description:
                    "rights are a role such as read, or roles with subtrees such as owner:/app")
        }
        let words = [name, plain.first ?? "none", proof] + rights.filter { !plain.contains($0) }
        return try parsePrincipal(words.map { Array($0.utf8) })
    }

    private static func parsePrincipal(_ words: [[UInt8]]) throws(Mistake) -> Principal {
        guard words.allSatisfy({ String(validating: $0, as: UTF8.self) != nil }) else {
            throw Mistake(description: "the line is not valid UTF-8; save the file as UTF-8")
        }
        guard words.count >= 3, let name = String(validating: words[0], as: UTF8.self) else {
            throw Mistake(description: "a line must be: name role proof [subtree] [role:subtree …]")
        }
        guard let role = Role(anyCase: String(decoding: words[1], as: UTF8.self)) else {
            throw Mistake(description: "the role must be none, read, write, owner or admin")
        }
        let proof = try parseProof(words[2])
        var rest = words.dropFirst(3)
        let subtree =
            rest.first.map { $0.first == UInt8(ascii: "/") || !$0.contains(UInt8(ascii: ":")) }
                == true
            ? try parseSubtree(rest.removeFirst()[...]) : nil
        let principal = Principal(
            name: name, role: role, proof: proof, subtree: subtree,
            further: try rest.map(parseGrant))
        guard principal.role != .admin || words.count == 3 else {
            throw Mistake(
                description: "an administrator cannot be limited to a subtree; use the role owner")
        }
        return principal
    }

    private static func parseGrant(_ word: [UInt8]) throws(Mistake) -> Principal.Grant {
        let parts = word.split(separator: UInt8(ascii: ":"), maxSplits: 1)
        guard parts.count == 2, let role = Role(anyCase: String(decoding: parts[0], as: UTF8.self))
        else {
            throw Mistake(
                description:
                    "a further subtree needs its role in front, as in read:/config; the roles are read, write and owner"
            )
        }
        guard role != .none else {
            throw Mistake(description: "a subtree cannot take rights away; use an ACL")
        }
        return Principal.Grant(role: role, subtree: try parseSubtree(parts[1]))
    }

    private static func parseSubtree(_ word: ArraySlice<UInt8>) throws(Mistake) -> ZnodePath {
        // `/teams/$name` with an empty variable must not give all teams.
        guard word.count <= 1 || word.last != UInt8(ascii: "/") else {
            throw Mistake(description: "the subtree must not end with a slash")
        }
        do throws(Problem) {
            return try .parse(Array(word))
        } catch {
            throw Mistake(description: "the subtree is not a valid path")
        }
    }

    package static func parseProof(_ word: [UInt8]) throws(Mistake) -> Principal.Proof {
        if let digest = Digest(sha256: word) { return .token(digest) }
        if ["URI:", "DNS:", "email:"].contains(where: { word.dropLast().starts(with: $0.utf8) }) {
            return .otherName(word)
        }
        guard word.dropLast().dropFirst().contains(UInt8(ascii: "=")),
            let subject = String(validating: word, as: UTF8.self)
        else {
            throw Mistake(
                description:
                    "the proof must be the SHA-256 of a token, or a subject such as CN=bob, "
                    + "or a name such as URI:spiffe://example.org/bob"
            )
        }
        return Principal.Proof(subject: subject)
    }

    /// Splits a line at blanks, except between double quotes. A word that begins with `#` begins a
    /// comment.
    private static func words(of line: ArraySlice<UInt8>) throws(Mistake) -> [[UInt8]] {
        let quote = UInt8(ascii: "\"")
        if line.contains(0) { throw Mistake(description: "it \(EncodingError.zeroBytes)") }
        var words: [[UInt8]] = []
        var rest = line.drop { $0 <= 0x20 }
        while let first = rest.first, first != UInt8(ascii: "#") {
            let word =
                first == quote ? rest.dropFirst().prefix { $0 != quote } : rest.prefix { $0 > 0x20 }
            guard first != quote || word.endIndex < rest.endIndex else {
                throw Mistake(description: "a closing quote is missing")
            }
            if let error = EncodingError(in: word) { throw Mistake(description: "it \(error)") }
            words.append(Array(word))
            rest = rest[word.endIndex...].dropFirst().drop { $0 <= 0x20 }
        }
        return words
    }
}

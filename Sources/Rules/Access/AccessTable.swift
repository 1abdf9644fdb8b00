/// What the access list says at one moment.
package struct AccessTable: Sendable {
    package enum Verdict: Equatable, Sendable {
        case valid(Principal)
        case expired(name: String)
        /// It came from the tokens file, where its line may still be.
        case revoked
    }

    package let list: AccessList?
    package private(set) var verdicts: [Principal.Proof: Verdict] = [:]
    package private(set) var nextExpiry: Int64 = .max

    package init(_ list: AccessList?, now: Int64) {
        self.list = list
        for proof in list?.clients.takenOver ?? [] { verdicts[proof] = .revoked }
        for entry in list?.clients.credentials ?? [] {
            let isValid = entry.isValid(at: now)
            verdicts[entry.principal.proof] =
                isValid ? .valid(entry.principal) : .expired(name: entry.principal.name)
            if isValid { nextExpiry = min(nextExpiry, entry.expires ?? .max) }
        }
    }
}

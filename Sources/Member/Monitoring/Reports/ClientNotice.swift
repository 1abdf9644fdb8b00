package import JSON

/// Trouble that a member sees coming for one client. It has the client's name, so only administrators
/// and members get it.
package struct ClientNotice: Equatable, Sendable, JSONWritable {
    package enum Kind: String, CaseIterable, Sendable {
        case tokenExpires = "token-expires"
        case tokenExpired = "token-expired"
        case tooManyKeys = "too-many-keys"
    }

    package let kind: Kind
    package let name: String
    /// Only for `tokenExpires`.
    let daysLeft: Int64

    package init(_ kind: Kind, name: String, daysLeft: Int64 = 0) {
        self.kind = kind
        self.name = name
        self.daysLeft = daysLeft
    }

    /// Nil for a kind of a later version.
    init?(_ json: JSONValue) {
        guard let kind = json["kind"]?.text.flatMap(Kind.init), let name = json["name"]?.string
        else { return nil }
        self.init(kind, name: name, daysLeft: json["daysLeft"]?.figure ?? 0)
    }

    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("kind", kind.rawValue)
            json.member("name", name)
            json.member("daysLeft", daysLeft)
        }
    }

    func advice(keyRetentionMs: Int64) -> Advice {
        switch kind {
        case .tokenExpires:
            Advice(
                problem:
                    "The token \(name) is in use, and expires within \(daysLeft == 1 ? "a day" : "\(daysLeft) days").",
                action:
                    "Run `aviary access add \(name) --replace --overlap \(daysLeft)d`, and give the new token to its clients. The old one works until its end."
            )
        case .tokenExpired:
            Advice(
                problem: "The token \(name) has expired, but a client still sends it.",
                action:
                    "Run `aviary access add \(name) --replace`, and give the new token to that client. If nobody needs it, run `aviary access revoke \(name)`."
            )
        case .tooManyKeys:
            Advice(
                problem:
                    "Idempotency keys have used their share of the memory, and the writes of \(name) are refused most. Each client gets about five writes a second.",
                action: KeyRetention.remedies(atMs: keyRetentionMs)
                    + " Room returns as keys expire."
            )
        }
    }
}

extension Identity {
    /// Tells the leader the name of a client's token. No ACL can have this scheme, and no client can log
    /// in with it.
    package init(author name: String) { self.init(scheme: "author", id: name) }
}

extension [Identity] {
    /// The name for the history, of at most 128 bytes. The user of a `digest` identity is none, because
    /// everybody can claim it.
    package var author: String? {
        // Each client has an address.
        guard count > 1 else { return nil }
        let found =
            last { $0.scheme == "author" } ?? first { $0.scheme == "sasl" }
            ?? first { $0.scheme == "x509" }
        guard let name = found?.id else { return nil }
        return name.utf8.count <= 128
            ? name : String(decoding: name.utf8.prefix(122), as: UTF8.self) + "…"
    }
}

extension TxnRecord {
    /// The longest name, with its mark and its length.
    package static var mostAuthorBytes: Int { 128 + 8 }
}

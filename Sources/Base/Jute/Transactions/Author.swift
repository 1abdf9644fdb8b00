extension Identity {
    /// Tells the leader the name of a client's token. No ACL can have this scheme, and no client can log
    /// in with it.
    package init(author name: String) { self.init(scheme: "author", id: name) }

    /// Tells the leader why a client writes, in the same way.
    package init(message: String) { self.init(scheme: "message", id: message) }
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

    /// The stored form of the author and the message; see `Attribution`.
    package var attribution: String? {
        guard let message = last(where: { $0.scheme == "message" }) else { return author }
        return (author ?? "") + "\0" + message.id
    }
}

/// Who has made a transaction, and why. Logs and the history store both as one text, with a zero byte
/// before the message.
package struct Attribution: Equatable {
    package let author: String?
    package let message: String?

    package init(stored: String?) {
        let parts = (stored ?? "").utf8.split(
            separator: 0, maxSplits: 1, omittingEmptySubsequences: false
        )
        .map { $0.isEmpty ? nil : String(decoding: $0, as: UTF8.self) }
        author = parts[0]
        message = parts.count > 1 ? parts[1] : nil
    }
}

extension TxnRecord {
    /// The longest name, with its mark and its length.
    package static var maxAuthorBytes: Int { 128 + 8 }
}

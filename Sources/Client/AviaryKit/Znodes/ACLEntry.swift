import Foundation

/// Gives one identity permissions on a znode. An ACL is a list of such entries.
public struct ACLEntry: Encodable, Equatable, Sendable {
    public enum Permission: String, CaseIterable, Encodable, Sendable {
        case read, write, create, delete, admin
    }

    /// `world`, `ip`, `x509`, `digest`, `sasl`, `right`, or `auth` for the client's own identities.
    public let scheme: String
    public let id: String
    public let perms: [Permission]

    /// Gives `perms` to the identity `id` of this scheme.
    public init(scheme: String, id: String = "", perms: [Permission] = Permission.allCases) {
        self.scheme = scheme
        self.id = id
        self.perms = perms
    }
}

extension AviaryRequest {
    /// Sets the body of a write to `/v1/znodes`.
    package func with(value: [UInt8], acl: [ACLEntry]?) throws(AviaryError) -> Self {
        struct Envelope: Encodable {
            let base64: Data
            let acl: [ACLEntry]
        }
        guard let acl else { return with(body: value) }
        return try with(encoded: Envelope(base64: Data(value), acl: acl))
            .with(header: "Content-Type", "application/vnd.aviary.znode+json")
    }
}

extension [ACLEntry] {
    /// The value of a document's parameter `acl`.
    package func aclQueryValue() throws(AviaryError) -> String {
        String(decoding: try AviaryRequest.json(self), as: UTF8.self)
    }
}

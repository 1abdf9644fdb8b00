import AviaryKit
import Jute

/// The write of a value that a person has typed. The node keeps the type of a document's key.
struct ValueWrite {
    let path: ZnodePath
    var ifVersion: Int32?
    var ifAbsent: Bool = false
    var mayRetype: Bool
    var acl: [ACLEntry]?
    /// Whether a person has typed the value, even if the write has a condition.
    var isFromEditor: Bool = false

    func send(_ bytes: [UInt8], _ client: EnsembleClient) async throws(AviaryError) -> Answer {
        var plain = try Request(
            .PUT, "/v1/znodes", path,
            ["parents": ifVersion == nil ? "true" : nil, "version": ifVersion.map(String.init)]
        ).with(header: "If-None-Match", ifAbsent ? "*" : nil).with(value: bytes, acl: acl).fenced()
        plain = isFromEditor ? plain.byHand() : plain.byHand(unless: ifVersion != nil)
        guard mayRetype else { return try await client.send(plain.once()) }
        do {
            return try await client.send(plain.with(parameter: "retype", "true").once())
        } catch  where error.code == "bad-parameter" {
            let answer = try await client.send(plain.once())
            printNotice("warning: this node runs 0.9, where a string such as \"12\" stays a string")
            return answer
        }
    }
}

import AviaryKit
import Jute

/// The write of a value that a person has typed. The node keeps the type of a document's key.
struct ValueWrite {
    let path: ZnodePath
    var ifVersion: Int32?
    var ifAbsent: Bool = false
    var mayRetype: Bool
    var acl: [ACLEntry]?

    func send(_ bytes: [UInt8], _ client: EnsembleClient) async throws(AviaryError) -> Answer {
        let plain = try Request(
            .PUT, "/v1/znodes", path,
            ["parents": ifVersion == nil ? "true" : nil, "version": ifVersion.map(String.init)]
        ).with(header: "If-None-Match", ifAbsent ? "*" : nil).with(value: bytes, acl: acl).fenced()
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

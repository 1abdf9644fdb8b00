import AviaryKit
import JSON
import Jute

/// The write of a value that a person has typed. A key of a document keeps its type.
struct ValueWrite {
    let path: ZnodePath
    var ifVersion: Int32?
    var ifAbsent: Bool = false
    var mayRetype: Bool
    var acl: [ACLEntry]?

    /// - Returns: The node's answer, and whether it is that to a patch of the key's folder.
    func send(_ bytes: [UInt8], _ client: EnsembleClient) async throws(AviaryError) -> (
        answer: Answer, isOfPatch: Bool
    ) {
        guard let key = try await DocumentKey(path, for: bytes, mayRetype: mayRetype, client),
            meetsCondition(key.stat)
        else {
            return (try await put(bytes, client), false)
        }
        switch key.write(of: bytes, mayRetype: mayRetype) {
        case .plain(let text): return (try await put(text, client), false)
        case .patch(let value): return (try await patch(key, to: value, client), true)
        case .refused("folder"):
            throw AviaryError(
                .conflict,
                "\(path) is a folder of a document. Write a key below it, or add --retype to give it a value of its own"
            )
        case .refused(let type):
            throw AviaryError(
                .conflict,
                "\(path) is a \(type), and the new value is not a \(type)\(type == "boolean" ? " (write true or false)" : ""). Add --retype to change the key's type"
            )
        }
    }

    private func meetsCondition(_ stat: JSONValue?) -> Bool {
        !(ifAbsent && stat != nil)
            && ifVersion.map {
                stat != nil && ($0 == -1 || stat?["version"] == .integer(Int64($0)))
            } != false
    }

    private func put(_ bytes: [UInt8], _ client: EnsembleClient) async throws(AviaryError) -> Answer
    {
        let request = Request(
            .PUT, "/v1/znodes", path,
            ["parents": ifVersion == nil ? "true" : nil, "version": ifVersion.map(String.init)]
        ).with(header: "If-None-Match", ifAbsent ? "*" : nil)
        return try await client.send(request.with(value: bytes, acl: acl).fenced().once())
    }

    private func patch(_ key: DocumentKey, to value: Document, _ client: EnsembleClient)
        async throws(AviaryError) -> Answer
    {
        var request = Request(
            .PATCH, "/v1/documents", path.parent,
            ["values": "exact", "prune": "false", "acl": try acl?.aclQueryValue()]
        ).with(body: Document(members: [.init(key.name, value)]).json())
        if ifAbsent || ifVersion != nil {
            // A patch has no condition for one key. But its plan fails if the key changes after the dry run.
            let preview = try await client.send(
                request.with(parameter: "dryRun", "true").repeatable())
            guard meetsCondition(try await DocumentKey.read([path], client)?.first?["stat"]) else {
                throw AviaryError(.conflict, code: .preconditionFailed, "\(path) has changed")
            }
            request = request.with(
                header: "If-Match", try ConfirmedChange.Approval.plan.tag(of: preview))
        }
        return try await client.send(request.fenced().once())
    }
}

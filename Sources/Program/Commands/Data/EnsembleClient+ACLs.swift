import AviaryKit
import JSON
import Jute

extension EnsembleClient {
    /// A znode's ACL, and its tag. Without `zxid`, it is that of the present state.
    func acl(of path: ZnodePath, since zxid: String? = nil) async throws(AviaryError) -> (
        entries: [ACLEntry], tag: String?
    ) {
        let answer = try await send(
            Request(
                .GET, "/v1/acl", path, ["consistency": Request.consistency(isLocal: zxid != nil)]
            )
            .with(header: "Aviary-Min-Zxid", zxid))
        return (try ACLEntry.list(in: answer), answer.tag)
    }

    /// For a hint, which must neither fail a write nor delay it much.
    func aclIfReadable(of path: ZnodePath, isLocal: Bool = false) async -> [ACLEntry]? {
        do {
            let request = Request(
                .GET, "/v1/acl", path, ["consistency": Request.consistency(isLocal: isLocal)])
            return try ACLEntry.list(in: await send(request, within: .milliseconds(500)))
        } catch {
            return nil
        }
    }
}

extension ACLEntry {
    fileprivate static func list(in answer: Answer) throws(AviaryError) -> [ACLEntry] {
        (try answer.json().array ?? []).map { entry in
            ACLEntry(
                scheme: entry["scheme"]?.string ?? "", id: entry["id"]?.string ?? "",
                perms: Permission.allCases.filter {
                    entry[all: "perms"].contains(.text($0.rawValue))
                })
        }
    }

    var right: Right? { Right(Identity(scheme: scheme, id: id)) }
}

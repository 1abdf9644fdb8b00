import ArgumentParser
import AviaryKit
import JSON
import Jute

/// `--acl`, in the form of ZooKeeper's zkCli.
struct ACLOptions: ParsableArguments {
    @Option(
        name: .customLong("acl"),
        help: .init(
            "An entry of a new znode's ACL; repeat it for more. The default is the parent's ACL.",
            discussion: """
                The permissions are letters: create, delete, read, write, admin. auth::cdrwa gives all \
                of them to your --user or --cert, and x509:CN=web:r lets one certificate read. For secrets, \
                `aviary protect` is simpler.
                """, valueName: "scheme:id:permissions"),
        transform: Self.entry)
    private var stated: [ACLEntry] = []

    /// Nil without the option.
    var entries: [ACLEntry]? { stated.isEmpty ? nil : stated }

    static func entry(_ text: String) throws -> ACLEntry {
        // An id can have colons.
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count >= 3, let letters = parts.last, !letters.isEmpty,
            letters.allSatisfy("cdrwa".contains)
        else {
            throw ValidationError(
                "An entry is scheme:id:permissions, as in world:anyone:r or auth::cdrwa.")
        }
        let (scheme, id) = (String(parts[0]), parts.dropFirst().dropLast().joined(separator: ":"))
        if scheme == "digest"
            && (parts.count != 4 || Base64.decode(Array(parts[2].utf8))?.count != 20)
            || scheme == "auth" && !id.isEmpty
        {
            throw ValidationError(
                "An ACL takes no password. Use --user NAME:PASSWORD with --acl auth::cdrwa, or digest:NAME:HASH:cdrwa."
            )
        }
        let perms = ACLEntry.Permission.allCases.filter { letters.contains($0.rawValue.prefix(1)) }
        return ACLEntry(scheme: scheme, id: id, perms: perms)
    }
}

extension ACLOptions {
    /// Warns if a new znode is less protected than its ACL suggests.
    func warnOfFolder(ofNew path: ZnodePath, _ client: EnsembleClient) async {
        guard !stated.isEmpty, let folder = path.parent, folder != .root,
            await client.aclIfReadable(of: folder)?.contains(where: {
                $0.scheme == "world" && $0.perms.contains(.delete)
            }) == true
        else { return }
        printNotice(
            "warning: the folder \(folder) is open, so any writer there can delete \(path) and put another value in its place. Keep secrets in a folder from `aviary protect`"
        )
    }
}

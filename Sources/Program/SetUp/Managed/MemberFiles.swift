import Jute
import Settings
package import Storage
package import TLS
package import Zab

/// The files in `dataDir` that make a managed node a member.
///
/// - Source: docs/internals/trust.md, "Members" and "Founding".
package struct MemberFiles: Sendable {
    let directory: String
    let disk: any Disk

    package init(in directory: String, on disk: any Disk = PosixDisk()) {
        self.directory = directory
        self.disk = disk
    }

    /// The member's certificate and key.
    package var certificate: String { directory + MemberPaths.certificate }
    package var authority: AuthorityFolder {
        AuthorityFolder(directory + MemberPaths.authority, on: disk)
    }

    /// Nil if the file is missing or damaged.
    func ownCertificate() throws(StorageError) -> Certificate? {
        try disk.content(of: certificate).flatMap(Certificate.init(pem:))
    }

    /// The saved removal. It names the member's key, so it ends when a set-up makes a new one.
    package func removalReason() throws(StorageError) -> RemovalReason? {
        guard let content = try disk.content(of: directory + "/dismissed") else { return nil }
        let words = String(decoding: content, as: UTF8.self).split(whereSeparator: \.isWhitespace)
            .map(String.init)
        return try words.last == ownCertificate()?.key
            ? words.first.flatMap(RemovalReason.init) : nil
    }

    package func save(_ removal: RemovalReason, ofKey key: String) throws {
        try write(
            Array("\(removal.rawValue) \(key)\n".utf8), to: directory + "/dismissed",
            in: directory)
    }

    /// Deletes this node's copies of the CA's key, with which the machine's next owner could sign a
    /// member's certificate. The key of an earlier CA stays, because it may be the only copy.
    package func deleteAuthorityKey() throws {
        guard let key = try disk.content(of: authority.path("ca.key")) else { return }
        let aside = directory + "/set-aside"
        let earlier =
            try disk.exists(aside) ? disk.names(in: aside).filter { Int64($0) != nil } : []
        // The present one comes last, so that an interrupted deletion is repeated.
        for folder in earlier.map({ "\(aside)/\($0)/ca" }) + [authority.directory]
        where try disk.content(of: folder + "/ca.key") == key {
            try disk.remove(folder + "/ca.key")
            try disk.syncDirectory(folder)
        }
    }

    /// Why the node must not start, and what to do; nil if it has all that it needs.
    func startObstacle(logDirectory: String?, isManaged: Bool) throws -> String? {
        do {
            if let command = try SetUpJournal(self).pending()?.command {
                return
                    "`aviary \(command.rawValue)` has not finished, and nothing is lost. Run the same command again"
            }
        } catch let damage as SetUpError {
            // Even a damaged record means that files may be half moved.
            return damage.description
        }
        guard isManaged else { return nil }
        if let removal = try removalReason() { return removal.description }
        var missing: [String] = []
        for path in [
            directory + "/" + FileNames.members, certificate, authority.path("ca.pem"),
            authority.path("ca.key"),
        ]
        where try !disk.exists(path) { missing.append(path) }
        let folders = DataDirectory.Configuration(
            dataDirectory: directory, logDirectory: logDirectory)
        // With other voters, a node gets its data from them.
        if missing.isEmpty, DataLocation(folders, on: disk).isEmpty,
            try !MarkerFiles(folders, on: disk).initialize.exists(),
            try Membership(ifValid: SavedMembers(in: directory, on: disk)?.committed)?.servers.count
                == 1
        {
            missing.append(directory + "/" + FileNames.version)
        }
        return missing.first.map {
            """
            this node has lost its data (\($0) is missing), and will not begin a new ensemble. If a disk is not mounted, \
            mount it and restart the node. To join again, run `aviary invite` on another member, and its line here with \
            --replace and this member's number from `aviary members`. If the ensemble has no quorum left, use `aviary restore`
            """
        }
    }

    /// Signs a certificate for a year. `key` is a PEM file with the member's key; nil for a new key.
    package func signCertificate(
        for hosts: [String], generation: Int, family: Set<String>, keyOf key: [UInt8]?
    ) throws {
        let pair = try CertificateAuthority(authority.pair()).issue(
            PeerRules.memberName(generation: generation), for: .member(hosts: hosts), days: 365,
            keyOf: key, uris: PeerRules.uris(ofFamily: family))
        try write(pair.certificate + pair.key, to: certificate, in: directory)
    }

    package func save(_ pair: CertificateAuthority.Pair) throws {
        try write(pair.key, to: authority.path("ca.key"), in: authority.directory)
        try write(pair.certificate, to: authority.path("ca.pem"), in: authority.directory)
    }

    package func save(_ members: Membership, own: Server) throws {
        try write(Array("\(own.id)\n".utf8), to: directory + "/" + FileNames.myID, in: directory)
        try SavedMembers(committed: members.text, own: own.addresses).save(in: directory, on: disk)
    }

    /// The key with which this node uses an invitation. It is saved, so that the join can be repeated.
    package func key(for invitation: String) throws -> [UInt8] {
        let path = "\(directory)/joins/\(invitation).pem"
        if let saved = try disk.content(of: path) { return saved }
        let pair = try CertificateAuthority.newKey()
        try write(pair.certificate + pair.key, to: path, in: directory + "/joins")
        return pair.certificate + pair.key
    }

    private func write(_ content: [UInt8], to path: String, in folder: String) throws {
        try disk.makeDirectory(folder)
        try disk.replaceContent(of: path, with: content)
        try disk.syncDirectory(folder)
    }
}

extension Configuration {
    /// See `MemberFiles.startObstacle`. Nil if the files cannot be examined, which a start reports.
    package var lackOfData: String? {
        try? MemberFiles(in: dataDirectory).startObstacle(
            logDirectory: folders.logDirectory, isManaged: ensemble.isManaged)
    }
}

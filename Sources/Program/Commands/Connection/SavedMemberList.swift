import AviaryKit
import Foundation
import Jute

/// The last list of members that a context's nodes have sent. It is a file beside the contexts.
struct SavedMemberList: Sendable {
    private let folder: String
    private let path: String

    /// The file's name depends on the nodes and the CA, so a changed context begins anew. Nil for a
    /// user without a home.
    init?(of connection: ConnectionSettings) {
        guard let folder = Contexts.folder else { return nil }
        let identity = "\(connection.endpoints ?? "") \(connection.cacert ?? "")"
        self.folder = folder
        path = "\(folder)/members-\(Digest.sha256(Array(identity.utf8)).hexadecimal.prefix(32))"
    }

    func read() -> String? {
        FileManager.default.contents(atPath: path).flatMap { String(validating: $0, as: UTF8.self) }
    }

    func save(_ list: String) {
        // Under sudo, the folder may be that of another user, who could not read root's file.
        var status = stat()
        guard stat(folder, &status) == 0, status.st_uid == geteuid(), access(folder, W_OK) == 0
        else { return }
        do throws(AviaryError) {
            let file = try NewFile(replacing: path, permissions: 0o600)
            try file.append(Array(list.utf8))
            try file.finish()
        } catch {
            printNotice("warning: the list of members is not saved: \(error)")
        }
    }
}

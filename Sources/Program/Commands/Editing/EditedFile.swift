import AviaryKit
import Foundation

/// A text in the user's editor. Its file is in a folder that only the user can open.
struct EditedFile {
    let path: String
    private let folder: String

    init(name: String, content: [UInt8]) throws(AviaryError) {
        let temporary = environment("TMPDIR") ?? "/tmp"
        var template = Array((temporary + "/aviary-edit-XXXXXX").utf8CString)
        guard mkdtemp(&template) != nil else {
            throw AviaryError(.other, "cannot write in \(temporary): \(systemError)")
        }
        folder = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        path = folder + "/" + name
        let file = try NewFile(replacing: path, permissions: 0o600)
        try file.append(content)
        try file.finish()
    }

    /// Returns when the editor has ended.
    func edit() throws(AviaryError) {
        let editor =
            environment("VISUAL") ?? environment("EDITOR")
            ?? (access("/usr/bin/editor", X_OK) == 0 ? "editor" : "vi")
        // The variable may have options. The file's name stays an argument. Without the trap, dash would
        // end with a signal that the editor has survived.
        let spawn = SpawnOptions(
            arguments: ["/bin/sh", "-c", "trap : INT QUIT; " + editor + " \"$1\"", "sh", path].map {
                Array($0.utf8)
            })
        guard case .success(let pid) = Reaper.start(spawn, spawn.arguments[0]) else {
            throw AviaryError(.other, "/bin/sh cannot be started")
        }
        // The terminal's keys are meant for the editor.
        let handlers = [SIGINT, SIGQUIT].map { ($0, signal($0, SIG_IGN)) }
        let status = Reaper.wait(for: pid).exitStatus
        for (number, handler) in handlers { signal(number, handler) }
        guard status == 0 else {
            throw AviaryError(
                .other,
                "nothing was changed, because the editor `\(editor)` has ended with status \(status)"
            )
        }
    }

    /// Also removes the editor's backups, which may have secrets.
    func remove() {
        do { try FileManager.default.removeItem(atPath: folder) } catch {
            printNotice("warning: cannot remove \(folder)")
        }
    }
}

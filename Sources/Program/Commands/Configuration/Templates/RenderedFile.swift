import AviaryKit
import Foundation

/// The output of `render`: checks a new text, puts it in place, and runs the reload.
struct RenderedFile: Sendable {
    let path: String
    /// If nil, a file keeps its permissions, and a new one is for its owner alone.
    let permissions: UInt32?
    let check: String?
    /// The reload; empty if there is none.
    let command: [String]
    let variables: [String: String]
    let reloadLimit: Duration?

    /// Exists while a reload is due, so that the next start of `render` repeats a failed one too.
    private var reminder: String {
        let url = URL(fileURLWithPath: path)
        return url.deletingLastPathComponent().path + "/.\(url.lastPathComponent).reload"
    }

    /// - Returns: False if the file has this text already.
    func write(_ text: [UInt8]) async throws(AviaryError) -> Bool {
        if FileManager.default.contents(atPath: path)?.elementsEqual(text) == true {
            try setPermissions(of: path)
            return false
        }
        let new = try NewFile(replacing: path, permissions: 0o600)
        try setPermissions(of: new.temporaryPath)
        try new.append(text)
        if let check,
            let failure = await ShellCommand.runReportingFailure(
                of: check, adding: ["AVIARY_FILE": new.temporaryPath], within: .seconds(60))
        {
            throw AviaryError(
                .other, "the check has failed (\(failure)), so \(path) stays as it is")
        }
        if !command.isEmpty { try NewFile(replacing: reminder, permissions: 0o666).finish() }
        do { try new.finish() } catch  where error.code == NewFile.mountedCode {
            try setPermissions(of: path)
            try overwrite(text)
        }
        return true
    }

    private func setPermissions(of file: String) throws(AviaryError) {
        guard let permissions, chmod(file, permissions) != 0 else { return }
        throw AviaryError(.other, "\(path): \(systemError)")
    }

    func reloadIfDue() async throws(AviaryError) {
        guard !command.isEmpty, access(reminder, F_OK) == 0 else { return }
        guard
            let status = await (try ChildProcess(command, adding: variables)).wait(
                within: reloadLimit)
        else {
            throw AviaryError(
                .other, "\(command[0]) has not ended in time (--reload-timeout), so it was stopped")
        }
        guard status == 0 else {
            throw AviaryError(.other, "\(command[0]) has ended with the status \(status)")
        }
        unlink(reminder)
    }

    /// The file is cut last, so that a reader never finds it empty.
    private func overwrite(_ text: [UInt8]) throws(AviaryError) {
        let descriptor = open(path, O_WRONLY | O_CLOEXEC)
        defer { close(descriptor) }
        guard descriptor >= 0, writeAll(text, to: descriptor),
            ftruncate(descriptor, text.count) == 0, fsync(descriptor) == 0
        else { throw AviaryError(.other, "\(path): \(systemError)") }
    }
}

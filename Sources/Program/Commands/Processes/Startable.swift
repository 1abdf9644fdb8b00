import AviaryKit
import Foundation

/// Refuses a program that cannot be started: it is not in `PATH`, is not executable, or names a missing
/// interpreter.
func requireStartable(_ program: String) throws(AviaryError) {
    let path = ProcessInfo.processInfo.environment["PATH"] ?? "/bin:/usr/bin"
    let folders = path.split(separator: ":", omittingEmptySubsequences: false)
    let files =
        program.contains("/")
        ? [program] : folders.map { ($0.isEmpty ? "." : String($0)) + "/" + program }
    let executables = files.filter(isExecutableFile)
    if executables.contains(where: { interpreter(of: $0).map(isExecutableFile) ?? true }) { return }
    let reason =
        if !executables.isEmpty {
            "the interpreter in its first line is missing, or that line ends with CR"
        } else {
            String(cString: strerror(files.contains { access($0, F_OK) == 0 } ? EACCES : ENOENT))
        }
    throw AviaryError(.other, code: .cannotRun, "\(program): \(reason)")
}

private func isExecutableFile(_ path: String) -> Bool {
    var status = stat()
    return access(path, X_OK) == 0 && stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
}

/// The program after `#!`; nil if the file names none, or cannot be read.
private func interpreter(of path: String) -> String? {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    var start = [UInt8](repeating: 0, count: 256)
    guard read(descriptor, &start, start.count) > 2, start.starts(with: "#!".utf8) else {
        return nil
    }
    let line = start.dropFirst(2).prefix { $0 != UInt8(ascii: "\n") && $0 != 0 }
    return line.split { " \t".utf8.contains($0) }.first.flatMap {
        String(validating: $0, as: UTF8.self)
    }
}

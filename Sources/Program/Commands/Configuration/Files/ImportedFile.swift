import AviaryKit
import DataTools
import Foundation

/// Opens the source of an import: a file, `-`, or a folder that a node has set aside.
func openImportedFile(_ name: String) throws(AviaryError) -> Int32 {
    let path = URL(fileURLWithPath: name).standardizedFileURL.path
    var isFolder: ObjCBool = false
    guard LostWrites.isSetAsideFolder(path),
        FileManager.default.fileExists(atPath: path, isDirectory: &isFolder), isFolder.boolValue
    else { return try openInput(name) }
    // A pod has no other writable place, and the state has secrets.
    let scratch = "\(path).import-\(UUID())"
    guard mkdir(scratch, 0o700) == 0 else {
        throw AviaryError(.usage, "\(scratch): \(systemError)")
    }
    defer {
        do { try FileManager.default.removeItem(atPath: scratch) } catch {
            printNotice("warning: delete \(scratch) yourself: \(error)")
        }
    }
    let snapshot: String
    do {
        snapshot = try withElapsedTime("reading") {
            try LostWrites.writeSnapshot(of: path, in: scratch)
        }
    } catch {
        throw AviaryError(.usage, "\(name): \(error)")
    }
    return try openInput(snapshot)
}

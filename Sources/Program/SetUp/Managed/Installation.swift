import AviaryKit
import Commands
import Storage
import TLS

/// All writes of `init`, `join` and `restore`: those in the node's home, around those of `SetUpJournal`.
struct Installation {
    let home: String
    let files: MemberFiles
    /// Runs steps as the owner of a folder.
    var asOwner: (_ folder: String, _ steps: () throws -> Void) throws -> Void
    /// Replaces a file that every user may read. Durable on return.
    var publish: (_ path: String, _ content: [UInt8]) throws -> Void

    private var journal: SetUpJournal { SetUpJournal(files) }
    /// The new files of the home wait there, because the node's user must not choose their content.
    private static let waiting: String = ".set-up"

    /// - Returns: The folder with the earlier state; nil if there was none.
    func run(_ content: SetUpContent, configuration: [UInt8], for record: SetUpRecord) throws
        -> String?
    {
        try whileLocked {
            try asOwner(home) {
                try files.disk.write(configuration, as: "aviary.cfg" + Self.waiting, in: home)
                try files.disk.write(
                    content.authority.certificate, as: "ca.pem" + Self.waiting, in: home)
            }
            try asOwner(files.directory) { try journal.stage(content, for: record) }
            return try finish(mayStart: true)
        }
    }

    /// Finishes an interrupted set-up. See `SetUpJournal.finish`.
    func resume(mayStart: Bool) throws -> String? {
        try whileLocked { try journal.pending() == nil ? nil : finish(mayStart: mayStart) }
    }

    private func finish(mayStart: Bool) throws -> String? {
        try asOwner(home) {
            for path in [home + "/aviary.cfg", home + "/ca.pem"] {
                guard let content = try files.disk.content(of: path + Self.waiting) else {
                    continue
                }
                try publish(path, content)
                try files.disk.remove(path + Self.waiting)
            }
        }
        var place: String?
        try asOwner(files.directory) { place = try journal.finish(mayStart: mayStart) }
        return place
    }

    private func whileLocked(_ steps: () throws -> String?) throws -> String? {
        var lock: (any DiskLock)?
        try asOwner(files.directory) { lock = try journal.lock() }
        return try withExtendedLifetime(lock, steps)
    }
}

extension Installation {
    init(_ home: NodeHome, dataDirectory: String) {
        self.init(
            home: home.folder, files: MemberFiles(in: dataDirectory),
            asOwner: { try home.asOwner(of: $0, $1) },
            publish: { path, content in
                let file = try NewFile(replacing: path, permissions: 0o644)
                try file.append(content)
                try file.finish()
            })
    }
}

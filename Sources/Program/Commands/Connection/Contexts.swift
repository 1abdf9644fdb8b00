import AviaryKit
import Foundation
import Jute
import Text

/// The user's named connections.
///
/// - Source: docs/guides/cli.md, "Several ensembles".
struct Contexts: Codable, Equatable {
    /// The name of the context for commands that name no nodes.
    var current: String?
    var contexts: [String: ConnectionSettings] = [:]

    func context(_ name: String) throws(AviaryError) -> ConnectionSettings {
        guard let found = contexts[name] else {
            throw AviaryError(.usage, "there is no context '\(name)'; `aviary context` lists them")
        }
        return found
    }

    /// Adds the context of a login. The name in a code never replaces the context of another ensemble.
    mutating func logIn(_ new: ConnectionSettings, as name: String, isNamedByUser: Bool)
        throws(AviaryError)
    {
        if let old = contexts[name], !isNamedByUser,
            old.cacert != new.cacert || (new.cacert == nil && old.endpoints != new.endpoints)
        {
            throw AviaryError(
                .conflict,
                "the context '\(name)' has other nodes or another CA; to replace it or to choose another name, add --context NAME"
            )
        }
        if contexts.isEmpty { current = name }
        var new = new
        new.values = contexts[name]?.values
        contexts[name] = new
    }

    /// The members that a list of nodes lacks. A list without any member names a balancer or a tunnel.
    static func missingMembers(_ members: [Endpoint], in saved: [Endpoint]) -> [Endpoint] {
        members.contains(where: saved.contains) ? members.filter { !saved.contains($0) } : []
    }

    /// Combines flags, variables and contexts. Saved credentials go only to the saved nodes.
    static func choose(
        flags: ConnectionSettings, exported: ConnectionSettings, name: String?,
        from load: () throws(AviaryError) -> Contexts
    ) throws(AviaryError) -> ConnectionSettings {
        guard let name else {
            let stated = flags.overriding(exported)
            guard stated.endpoints == nil, case let saved = try load(), let current = saved.current
            else { return stated }
            return stated.overriding(saved: try saved.context(current))
        }
        let context = try load().context(name)
        let (chosen, known) = (
            flags.overriding(saved: context), try context.knownNodes(isSaved: true).all
        )
        if let other = try chosen.nodes().first(where: { !known.contains($0) }) {
            throw AviaryError(.usage, "\(other) is no node of the context '\(name)'")
        }
        return chosen
    }
}

extension Contexts {
    /// Nil for a user without a home.
    static var folder: String? {
        (environment("XDG_CONFIG_HOME") ?? environment("HOME").map { $0 + "/.config" }).map {
            $0 + "/aviary"
        }
    }

    /// Read once, so that a command and its later children use the same ensemble.
    static let atStart = Result { () throws(AviaryError) in try read() }

    private static func read() throws(AviaryError) -> Contexts {
        guard let path = folder.map({ $0 + "/contexts.json" }), access(path, F_OK) == 0 else {
            return Contexts()
        }
        let text = try readText(path)
        do {
            return try JSONDecoder().decode(Contexts.self, from: Data(text.utf8))
        } catch {
            throw AviaryError(
                .usage, "\(path) is not valid JSON with contexts; correct or remove it")
        }
    }

    private static func ensureFolder() throws(AviaryError) -> String {
        guard let folder else { throw AviaryError(.usage, "set HOME or XDG_CONFIG_HOME") }
        // The first use reports a folder that could not be made.
        for path in [URL(fileURLWithPath: folder).deletingLastPathComponent().path, folder] {
            mkdir(path, 0o700)
        }
        return URL(fileURLWithPath: folder).path
    }

    /// - Returns: The path of a file with these CA certificates. Its name depends on its content.
    static func save(authorities: [UInt8]) throws(AviaryError) -> String {
        let path =
            "\(try ensureFolder())/ca-\(Digest.sha256(authorities).hexadecimal.prefix(32)).pem"
        let file = try NewFile(replacing: path, permissions: 0o600)
        try file.append(authorities)
        try file.finish()
        return path
    }

    /// Changes the file, under a lock of its folder.
    static func change(_ body: (inout Contexts) throws(AviaryError) -> Void) throws(AviaryError) {
        let folder = try ensureFolder()
        let lock = open(folder, O_RDONLY | O_CLOEXEC)
        defer { close(lock) }
        guard lock >= 0, flock(lock, LOCK_EX) == 0 else {
            throw AviaryError(.other, "\(folder): \(systemError)")
        }
        var contexts = try read()
        try body(&contexts)
        let file = try NewFile(replacing: folder + "/contexts.json", permissions: 0o600)
        guard chmod(file.temporaryPath, 0o600) == 0 else {
            throw AviaryError(.other, "\(folder): \(systemError)")
        }
        try file.append(contexts.encoded())
        try file.finish()
    }

    private func encoded() throws(AviaryError) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        do { return Array(try encoder.encode(self)) + [0x0A] } catch {
            throw AviaryError(.other, "\(error)")
        }
    }
}

import Foundation

/// A file with the last good state of a document.
///
/// - Source: docs/reference/exec.md, "The cache file".
struct ConfigCache: Sendable {
    struct State: Sendable {
        let document: JSONTree
        let zxid: String
        let ensemble: String?

        /// Whether this cached state is better than a node's local one.
        func supersedes(_ local: State) -> Bool {
            if let ensemble, let other = local.ensemble, ensemble != other { return false }
            return zxid > local.zxid
        }
    }

    let file: String
    let endpoints: [String]
    let path: String
    let values: DocumentValue.Form

    func load() throws -> State? {
        guard case let content = try content(), !content.isEmpty else { return nil }
        guard let json = try JSONTree(Array(content)).members, let document = json["document"],
            let zxid = json["zxid"]?.string, zxid.count == 16, UInt64(zxid, radix: 16) != nil
        else { throw AviaryError(.other, "it is damaged") }
        guard json["path"]?.string == path else {
            throw AviaryError(.other, "it is for another path")
        }
        let sources = (json["endpoints"]?.string ?? "").split(separator: ",").map(String.init)
        guard sources.contains(where: { endpoints.contains($0) }) else {
            throw AviaryError(.other, "it comes from other nodes")
        }
        let isSameView = (json["values"]?.string == "text") == (values == .text)
        return State(
            document: isSameView || document.members?.isEmpty == true
                ? document : document.converted(to: values), zxid: zxid,
            ensemble: json["ensemble"]?.string)
    }

    func save(_ state: State) throws {
        _ = try content()
        let tree = JSONTree.object([
            ("ensemble", state.ensemble.map { .string($0) } ?? .literal("null")),
            ("endpoints", .string(endpoints.joined(separator: ","))), ("path", .string(path)),
            ("values", .string(values.rawValue)), ("zxid", .string(state.zxid)),
            ("document", state.document),
        ])
        let temporary = "\(file).\(UUID().uuidString)"
        let descriptor = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw systemError }
        defer { unlink(temporary) }
        let handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        try handle.write(contentsOf: Data((tree.json + "\n").utf8))
        try handle.synchronize()
        guard rename(temporary, file) == 0 else { throw systemError }
    }

    /// Removes the file if it is the cache of this document.
    func discard() throws {
        if try load() != nil, unlink(file) != 0 { throw systemError }
    }

    /// Empty for a missing file. Throws for a file that is no cache, so that it is never replaced.
    private func content() throws -> Data {
        var status = stat()
        guard stat(file, &status) == 0 else { return Data() }
        guard status.st_mode & S_IFMT == S_IFREG,
            case let content = try Data(contentsOf: URL(fileURLWithPath: file)),
            content.isEmpty || content.starts(with: #"{"ensemble""#.utf8)
        else { throw AviaryError(.other, "the file is no cache") }
        return content
    }

    private var systemError: AviaryError { AviaryError(.other, String(cString: strerror(errno))) }
}

extension JSONTree {
    /// This state of the other view. Texts get the types that they spell.
    fileprivate func converted(to view: DocumentValue.Form) -> JSONTree {
        if case .object(let members) = self, !members.isEmpty {
            return .object(members.map { ($0.name, $0.value.converted(to: view)) })
        }
        if view == .text { return .string(string ?? (isNull || members != nil ? "" : json)) }
        // A text that is no JSON stays a string.
        guard let string, string.utf8.first ?? 0 > 0x20, string.utf8.last ?? 0 > 0x20,
            let spelled = try? JSONTree(Array(string.utf8)), spelled.string == nil,
            spelled.members == nil, !spelled.isNull, Self.isStrict(string)
        else { return self }
        return spelled
    }

    /// `JSONTree` also reads numbers such as `007`, which JSON does not allow.
    private static func isStrict(_ text: String) -> Bool {
        text.first == "["
            || text.wholeMatch(of: #/true|false|-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?/#)
                != nil
    }
}

import AviaryKit
import Foundation
import JSON
import Text

/// A folder as a document: each file is a value.
struct FolderSource {
    private let top: String
    private var budget = DocumentBudget()

    static func isFolder(_ path: String) -> Bool { kind(of: path) == S_IFDIR }

    static func read(_ path: String) throws(AviaryError) -> Document {
        var source = FolderSource(top: URL(fileURLWithPath: path).resolvingSymlinksInPath().path)
        return try source.folder(source.top, level: 1)
    }

    private static func kind(of path: String) -> mode_t? {
        var status = stat()
        return stat(path, &status) == 0 ? status.st_mode & S_IFMT : nil
    }

    private mutating func folder(_ path: String, level: Int) throws(AviaryError) -> Document {
        let names: [String]
        do {
            names = try FileManager.default.contentsOfDirectory(atPath: path)
        } catch {
            throw AviaryError(.usage, "\(path): \(error.localizedDescription)")
        }
        var children: [Document.Child] = []
        for name in names
        where !name.hasPrefix(".") && !name.hasSuffix("~")
            && !["thumbs.db", "desktop.ini"].contains(name.lowercased())
        {
            try budget.count(bytes: name.utf8.count, level: level)
            children.append(.init(Array(name.utf8), try entry(path + "/" + name, level: level)))
        }
        return Document(children: children)
    }

    private mutating func entry(_ path: String, level: Int) throws(AviaryError) -> Document {
        // A link in a repository must not upload the secrets of the machine that applies it.
        let target = URL(fileURLWithPath: path).resolvingSymlinksInPath().path
        guard target.hasPrefix(top + "/") else {
            throw AviaryError(.usage, "\(path) is a link that leaves the folder")
        }
        // Kubernetes links the files of a volume through `..data`.
        for name in target.dropFirst(top.count).split(separator: "/")
        where name.hasPrefix(".") && !name.hasPrefix("..") {
            throw AviaryError(.usage, "\(path) is a link to a hidden file")
        }
        if Self.isFolder(path) { return try folder(path, level: level + 1) }
        guard Self.kind(of: path) == S_IFREG else {
            throw AviaryError(.usage, "\(path) is neither a file nor a folder")
        }
        let content = try readInput("@" + path)
        try budget.count(znodes: 0, bytes: content.count, level: level)
        return Document(spelledBy: Self.value(ofFile: content))
    }

    /// Text is stored as UTF-8 with LF, and a single line without its end. Other files stay as they are.
    private static func value(ofFile content: [UInt8]) -> [UInt8] {
        let text = TextDecoder.utf8(of: content)
        guard text.allSatisfy({ $0 >= 0x20 || "\t\n\r".utf8.contains($0) }),
            String(validating: text, as: UTF8.self) != nil
        else { return content }
        let lines = TextDecoder.lines(of: text)
        return lines.joined(separator: [0x0A])
            + (lines.count > 1 && [0x0A, 0x0D].contains(text.last) ? [0x0A] : [])
    }
}

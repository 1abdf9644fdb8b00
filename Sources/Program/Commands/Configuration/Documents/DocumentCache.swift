import AviaryKit
import Foundation
import JSON

/// A file with the last good state of a document. Trouble with it never stops a program.
///
/// - Source: docs/reference/exec.md, "The cache file".
struct DocumentCache: Sendable {
    let file: String
    let endpoints: [String]
    let path: String
    let values: Document.Values

    func load() -> DocumentState? {
        guard let content = FileManager.default.contents(atPath: file) else {
            if access(file, F_OK) == 0 {
                printNotice("warning: the cache \(file) cannot be read")
            }
            return nil
        }
        do {
            return try state(in: Array(content))
        } catch {
            printNotice("warning: the cache \(file) is not used: \(error)")
            return nil
        }
    }

    func save(_ state: DocumentState) {
        let present = FileManager.default.contents(atPath: file) ?? Data()
        guard zip(present, #"{"ensemble""#.utf8).allSatisfy({ $0 == $1 }) else {
            return printNotice(
                "warning: \(file) is no cache, so it is not overwritten; name another file")
        }
        do {
            let new = try NewFile(replacing: file, permissions: 0o600, keepsPermissions: false)
            try new.append(text(of: state))
            try new.finish()
        } catch {
            printNotice("warning: the cache is not written: \(error)")
        }
    }

    /// Removes the file if it is the cache of this document.
    func discard() {
        if load() != nil, unlink(file) != 0 { printNotice("warning: \(file): \(systemError)") }
    }

    func text(of state: DocumentState) -> [UInt8] {
        JSONWriter.line { json in
            json.member("ensemble", state.ensemble)
            json.member("endpoints", endpoints.joined(separator: ","))
            json.member("path", path)
            json.member("values", values.rawValue)
            json.member("zxid", state.zxid)
            json.key("document")
            json.verbatim(state.document.json())
        }
    }

    func state(in text: [UInt8]) throws(AviaryError) -> DocumentState {
        let json: JSONValue
        var document: Document
        do {
            json = try JSONParser.parseDocument(text, maxMembers: 4 * Document.maxZnodes)
            document = try Document(json: json["document"]?.encoded ?? []).withoutLockEntries
        } catch {
            throw AviaryError(.other, "it is damaged: \(error)")
        }
        guard let zxid = json["zxid"]?.string, zxid.count == 16, UInt64(zxid, radix: 16) != nil
        else {
            throw AviaryError(.other, "it has no zxid")
        }
        guard json["path"] == .text(path) else {
            throw AviaryError(.other, "it is for another path")
        }
        if (json["values"] == .text("text")) != (values == .text) {
            document = values == .text ? document.asTexts : document.withSpelledTypes
        }
        let sources = (json["endpoints"]?.string ?? "").split(separator: ",").map(String.init)
        guard sources.contains(where: { endpoints.contains($0) }) else {
            throw AviaryError(.other, "it comes from other nodes")
        }
        return DocumentState(document: document, zxid: zxid, ensemble: json["ensemble"]?.string)
    }
}

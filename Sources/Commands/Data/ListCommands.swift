import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute
import Text

extension EnsembleClient {
    /// Reads all children of a znode, page by page.
    ///
    /// - Returns: The zxid of the first page's state.
    @discardableResult
    func forEachChild(
        of path: ZnodePath, include: String, consistency: String, maxStale: String? = nil,
        at moment: String? = nil,
        _ body: (JSONValue) throws(AviaryError) -> Void
    ) async throws(AviaryError) -> String? {
        var (cursor, zxid): (String?, String?)
        repeat {
            let answer = try await send(
                Request(
                    .GET, "/v1/children", path,
                    [
                        "include": include, "limit": "5000", "cursor": cursor, "at": moment,
                        // A cursor has the zxid of the first page, and a node waits until it has that.
                        "consistency": cursor == nil ? consistency : "local", "maxStale": maxStale,
                    ]))
            let page = try answer.json()
            for child in page[all: "children"] { try body(child) }
            (cursor, zxid) = (page["next"]?.string, zxid ?? answer.zxid)
        } while cursor != nil
        return zxid
    }
}

struct ListCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "ls", abstract: "List the children of a znode, sorted by name.",
        discussion: """
              aviary ls /
              aviary ls -l /app
              aviary ls /services/web --values    # name, tab, value
            """)

    @Argument(help: "The parent.") var path = PathArgument.root
    @Flag(name: .shortAndLong, help: "Show a table with sizes, versions and times.") var long =
        false
    @Flag(help: "Show each value, on one line, with \\n for a newline.") var values = false
    @OptionGroup var freshness: FreshnessOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    /// The name, a tab and the value.
    static func line(withValueOf child: JSONValue) -> String {
        child[cell: "name"] + "\t" + oneLine(child.znodeValue ?? [])
    }

    var canAddLocal: Bool { freshness.needsQuorum }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        var rows = [
            ["NAME", "SIZE", "CHILDREN", "VERSION", "CHANGED", "MODE", values ? "VALUE" : ""]
        ]
        // Scripts get the znodes as they are stored.
        var view: FolderView?
        if !format.json, long || isatty(STDOUT_FILENO) == 1 {
            do {
                view = FolderView(
                    try await client.send(freshness.read("/v1/znodes", path.path)).json())
            } catch  where error.kind != .unavailable {
                // The names can be listed even if the folder's value is private or forgotten.
                view = FolderView(nil)
            }
        }
        try await client.forEachChild(
            of: path.path, include: values ? "stat,data" : "stat",
            consistency: freshness.consistency, maxStale: freshness.maximumAge,
            at: freshness.at?.text
        ) { child in
            if format.json { return output(json: child) }
            guard let view else {
                return output(line: values ? Self.line(withValueOf: child) : child[cell: "name"])
            }
            guard long, let stat = child["stat"] else {
                return output(
                    line: view.name(of: child) + (values ? "\t" + view.value(of: child) : ""))
            }
            rows.append([
                view.name(of: child), sizeText(stat["dataLength"]?.integer ?? 0),
                stat[cell: "numChildren"], stat[cell: "version"],
                TimeText.local(stat["mtime"]?.integer ?? 0), stat[cell: "mode"],
                view.value(of: child),
            ])
        }
        if rows.count > 1 { output(table: rows) }
    }
}

struct TreeCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "tree", abstract: "Show a subtree, with the beginning of each value.",
        discussion: """
            The znodes are read one parent after another. For one exact state, use --at or `export`.

              aviary tree /app
              aviary tree / --depth 2
            """)

    @Argument(help: "The top of the subtree.") var path = PathArgument.root
    @Option(name: .shortAndLong, help: "How many levels to show.") var depth: Int?
    @OptionGroup var freshness: FreshnessOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    var canAddLocal: Bool { freshness.needsQuorum }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let top = try await client.send(freshness.read("/v1/znodes", path.path)).json()
        show(top, at: path.path, label: "\(path.path)", in: FolderView(nil))
        // For each open level: the children that are still to be shown, the next one last.
        var levels = [
            (
                path: path.path, view: FolderView(top),
                rest: try await children(top, path: path.path, level: 0, client: client)
            )
        ]
        while let parent = levels.last?.path {
            guard let child = levels[levels.count - 1].rest.popLast() else {
                levels.removeLast()
                continue
            }
            let lines = levels.dropLast().map { $0.rest.isEmpty ? "    " : "│   " }.joined()
            let branch = levels[levels.count - 1].rest.isEmpty ? "└── " : "├── "
            let path = parent.appending(Array(child[cell: "name"].utf8))
            let view = levels[levels.count - 1].view
            show(child, at: path, label: lines + branch + view.name(of: child), in: view)
            levels.append(
                (
                    path, FolderView(child),
                    try await children(child, path: path, level: levels.count, client: client)
                ))
        }
    }

    private func children(
        _ znode: JSONValue, path: ZnodePath, level: Int, client: EnsembleClient
    ) async throws(AviaryError) -> [JSONValue] {
        guard znode["stat"]?["numChildren"] != .integer(0), level < depth ?? .max else { return [] }
        // The records of idempotency keys say nothing to people.
        if path == SystemPath.outcomes { return [] }
        var children: [JSONValue] = []
        do {
            try await client.forEachChild(
                of: path, include: "stat,data", consistency: freshness.consistency,
                maxStale: freshness.maximumAge, at: freshness.at?.text
            ) { children.append($0) }
        } catch  where error.kind == .denied || error.kind == .notFound {
            printNotice("\(error)")
        }
        return children.reversed()
    }

    private func show(_ znode: JSONValue, at path: ZnodePath, label: String, in view: FolderView) {
        if format.json, case .object(var object) = znode {
            object.members.removeAll {
                ["name", "path"].contains(String(decoding: $0.key, as: UTF8.self))
            }
            object.members.insert(.init(key: Array("path".utf8), value: .string(path.bytes)), at: 0)
            return output(json: .object(object))
        }
        let value = view.value(of: znode)
        let shown = value.count > 60 ? value.prefix(59) + "…" : value
        let mode = znode["stat"]?[cell: "mode"] ?? ""
        output(
            line: label + (value.isEmpty ? "" : " = " + shown)
                + (mode == "persistent" ? "" : "  (\(mode))"))
    }
}

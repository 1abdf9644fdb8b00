import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute
import Text

extension EnsembleClient {
    /// Reads all children of a znode. The next page is read while `body` has the last one.
    ///
    /// - Returns: The zxid of the first page's state.
    @discardableResult
    func forEachPage(
        ofChildrenOf path: ZnodePath, include: String?, consistency: String,
        maxStale: String? = nil, minZxid: String? = nil,
        at moment: String? = nil, _ body: ([JSONValue]) throws(AviaryError) -> Void
    ) async throws(AviaryError) -> String? {
        @Sendable func read(after cursor: String?) async -> Result<
            (page: JSONValue, zxid: String?), AviaryError
        > {
            let request = Request(
                .GET, "/v1/children", path,
                [
                    "include": include, "limit": include == nil ? "10000" : "5000",
                    "cursor": cursor, "at": moment,
                    // A cursor has the zxid of the first page, and a node waits until it has that.
                    "consistency": cursor == nil ? consistency : "local", "maxStale": maxStale,
                ]
            ).with(header: "Aviary-Min-Zxid", minZxid)
            do throws(AviaryError) {
                let answer = try await send(request)
                return .success((try answer.json(), answer.zxid))
            } catch {
                return .failure(error)
            }
        }
        var (page, zxid) = try await read(after: nil).get()
        while let cursor = page["next"]?.string {
            async let next = read(after: cursor)
            try body(page[all: "children"])
            let (following, itsZxid) = try await next.get()
            (page, zxid) = (following, zxid ?? itsZxid)
        }
        try body(page[all: "children"])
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
        child[cell: "name"] + "\t" + oneLine(child.ownValue ?? [])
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
        let parts =
            (format.json || long || view != nil && values ? ["stat"] : [])
            + (values ? ["data"] : [])
        var times: [Int64: String] = [:]
        try await client.forEachPage(
            ofChildrenOf: path.path, include: parts.isEmpty ? nil : parts.joined(separator: ","),
            consistency: freshness.consistency, maxStale: freshness.maximumAge,
            at: freshness.at?.text
        ) { page in
            var lines = Lines()
            for child in page {
                guard long, let view, let stat = child["stat"] else {
                    lines.add(line(of: child, in: view))
                    continue
                }
                let second = (stat["mtime"]?.integer ?? 0) / 1_000
                let time = times[second] ?? TimeText.local(1_000 * second)
                times[second] = time
                rows.append([
                    view.name(of: child), sizeText(stat["dataLength"]?.integer ?? 0),
                    stat[cell: "numChildren"], stat[cell: "version"], time, stat[cell: "mode"],
                    view.value(of: child),
                ])
            }
            lines.flush()
        }
        if rows.count > 1 { output(table: rows) }
    }

    /// `child` is only a name if nothing else was asked for.
    private func line(of child: JSONValue, in view: FolderView?) -> [UInt8] {
        if format.json { return child.encoded }
        if case .string(let name) = child { return view.map { Array($0.name(name).utf8) } ?? name }
        guard let view else { return Array(Self.line(withValueOf: child).utf8) }
        return Array((view.name(of: child) + (values ? "\t" + view.value(of: child) : "")).utf8)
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
    @Flag(help: "Also show the values that an ACL hides from some clients.") var showProtected:
        Bool = false
    @OptionGroup var freshness: FreshnessOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    var canAddLocal: Bool { freshness.needsQuorum }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        try await client.visitReadable(at: path.path) { top throws(AviaryError) in
            var command = self
            command.path = PathArgument(path: top)
            try await command.show(client)
        }
    }

    private func show(_ client: EnsembleClient) async throws(AviaryError) {
        let first = try await client.send(freshness.read("/v1/znodes", path.path))
        // Any state from this one on has all earlier writes, so the leader is asked only once.
        let (top, zxid) = (try first.json(), freshness.needsQuorum ? first.zxid : nil)
        var lines = Lines()
        defer { lines.flush() }
        lines.add(
            line(
                of: await markingProtection(of: top, client), at: path.path, label: "\(path.path)",
                in: FolderView(nil)))
        var levels: [Level] = []
        var opening = startReading(top, at: path.path, level: 0, since: zxid, client).map {
            (path.path, top, $0)
        }
        while true {
            if let (path, folder, reading) = opening.take() {
                lines.flush()
                levels.append(
                    Level(
                        path: path, view: FolderView(folder), children: try await children(reading))
                )
            }
            guard var level = levels.popLast() else { return }
            guard level.shown < level.children.count else { continue }
            while level.planned < level.children.count, level.readings.count < Self.maxReadings {
                let child = level.children[level.planned]
                level.readings[level.planned] = startReading(
                    child, at: level.path(of: child), level: levels.count + 1, since: zxid, client)
                level.planned += 1
            }
            let child = level.children[level.shown]
            opening = level.readings.removeValue(forKey: level.shown).map {
                (level.path(of: child), child, $0)
            }
            level.shown += 1
            let label =
                levels.map { $0.isOver ? "    " : "│   " }.joined()
                + (level.isOver ? "└── " : "├── ")
                + level.view.name(of: child)
            lines.add(line(of: child, at: level.path(of: child), label: label, in: level.view))
            levels.append(level)
        }
    }

    /// Lists mark protected children, but the read of a single znode does not tell.
    private func markingProtection(of top: JSONValue, _ client: EnsembleClient) async -> JSONValue {
        guard !showProtected, top.hasOwnValue, case .object(var object) = top else { return top }
        let request = freshness.read("/v1/documents", path.path).with(
            parameter: "protected", "omit")
        do {
            if try await client.send(request).header("Aviary-Protected") == nil { return top }
        } catch {
            // The system's znodes, and subtrees that are too large for a document.
            let acl = await client.aclIfReadable(of: path.path) ?? []
            if freshness.at == nil,
                acl.contains(where: { $0.scheme == "world" && $0.perms.contains(.read) })
            {
                return top
            }
        }
        object.members.append(.init(key: Array("protected".utf8), value: .bool(true)))
        return .object(object)
    }

    private typealias Reading = Task<([JSONValue], AviaryError?), Never>

    /// How many folders of one level are read ahead.
    private static let maxReadings: Int = 8

    /// A folder whose children are being shown.
    private struct Level {
        let path: ZnodePath
        let view: FolderView
        let children: [JSONValue]
        var shown: Int = 0
        /// How many children were looked at for `readings`.
        var planned: Int = 0
        /// The children of the next folders, by the index of their folder.
        var readings: [Int: Reading] = [:]

        var isOver: Bool { shown == children.count }

        func path(of child: JSONValue) -> ZnodePath {
            path.appending(Array(child[cell: "name"].utf8))
        }
    }

    /// Nil if no children of the znode are shown.
    private func startReading(
        _ znode: JSONValue, at path: @autoclosure () -> ZnodePath, level: Int, since zxid: String?,
        _ client: EnsembleClient
    ) -> Reading? {
        guard znode["stat"]?["numChildren"] != .integer(0), level < depth ?? .max,
            // The records of idempotency keys say nothing to people.
            case let path = path(), path != SystemPath.outcomes
        else { return nil }
        return Task {
            var children: [JSONValue] = []
            do throws(AviaryError) {
                try await client.forEachPage(
                    ofChildrenOf: path, include: "stat,data", consistency: "local",
                    maxStale: freshness.maximumAge, minZxid: zxid, at: freshness.at?.text
                ) { children += $0 }
                return (children, nil)
            } catch {
                return (children, error)
            }
        }
    }

    private func children(_ reading: Reading) async throws(AviaryError) -> [JSONValue] {
        let (children, failure) = await reading.value
        guard let failure else { return children }
        guard failure.kind == .denied || failure.kind == .notFound else { throw failure }
        printNotice("\(failure)")
        return children
    }

    private func line(
        of znode: JSONValue, at path: @autoclosure () -> ZnodePath, label: String,
        in view: FolderView
    ) -> [UInt8] {
        let isProtected = znode["protected"] == .bool(true)
        let isMasked = isProtected && !showProtected && znode.hasOwnValue
        if format.json, case .object(var object) = znode {
            let dropped = ["name", "path"] + (isMasked ? ["text", "base64"] : [])
            object.members.removeAll {
                dropped.contains(String(decoding: $0.key, as: UTF8.self))
            }
            object.members.insert(
                .init(key: Array("path".utf8), value: .string(path().bytes)), at: 0)
            return JSONValue.object(object).encoded
        }
        let value = isMasked ? "" : view.value(of: znode)
        let shown =
            value.utf8.count > 60 && value.dropFirst(60).first != nil
            ? value.prefix(59) + "…" : value
        let mode = znode["stat"]?[cell: "mode"] ?? ""
        let line =
            label + (value.isEmpty ? "" : " = " + shown)
            + (mode == "persistent" ? "" : "  (\(mode))") + (isProtected ? "  (protected)" : "")
        return Array(line.utf8)
    }
}

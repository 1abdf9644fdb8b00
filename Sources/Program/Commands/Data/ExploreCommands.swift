import ArgumentParser
import AviaryKit
import Glibc
import JSON
import Jute
import Text

struct FindCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "find", abstract: "Search a subtree for names or values.",
        discussion: """
            aviary find /app host       # names that contain host, in any case
            aviary find /prod db/host   # also the folder above
            aviary find / '*.pem'
            aviary find / --value pg-prod
            """)

    @Argument(help: "The top of the subtree.") var path: PathArgument
    @Argument(help: "A part of a name, or a whole name in which * stands for anything.") var name:
        String = "*"
    @Option(
        help: .init(
            "Only znodes whose value contains this. ASCII letters match in any case.",
            valueName: "text"))
    var value: String?
    @Flag(help: "Accept a state that is a moment old. This also works without a quorum.") var local:
        Bool = false
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    var canAddLocal: Bool { !local }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        var (hasFound, hidden): (Bool, Int64) = (false, 0)
        try await client.visitReadable(at: path.path) { top throws(AviaryError) in
            hidden += try await client.search(top, name: name, value: value, isLocal: local) {
                hasFound = true
                show($0, key: $1)
            }
        }
        if !hasFound, value == nil, !name.contains("*") {
            printNotice(
                "no name contains this. To search the values, use --value \(name.quotedForShell)")
        }
        if value == nil { return warn(hidden: hidden) }
        if hidden > 0 { printNotice("ACLs hide the values or children of \(hidden) of the znodes") }
    }

    private func show(_ found: String, key: String?) {
        if format.json {
            output(
                JSONWriter.line { json in
                    json.member("path", found)
                    json.member("key", ifPresent: key)
                })
        } else if let key, isatty(STDOUT_FILENO) == 1 {
            output(line: "\(found)  (\(oneLine(Array(key.utf8))))")
        } else {
            output(line: found)
        }
    }
}

extension EnsembleClient {
    /// Calls `found` with the path of each match, and with the real name of an escaped key.
    ///
    /// - Returns: How many znodes ACLs have kept from the search.
    func search(
        _ top: ZnodePath, name: String, value: String? = nil, isLocal: Bool = false,
        found: (_ path: String, _ key: String?) -> Void
    ) async throws(AviaryError) -> Int64 {
        var (cursor, hidden): (String?, Int64) = (nil, 0)
        repeat {
            let request = Request(
                .GET, "/v1/search", top,
                [
                    "name": name, "value": value, "cursor": cursor,
                    "consistency": Request.consistency(isLocal: isLocal),
                ])
            let page = try await send(request).json()
            for (place, path) in page[all: "paths"].compactMap(\.string).enumerated() {
                found(path, page[all: "keys"].dropFirst(place).first?.string)
            }
            (cursor, hidden) = (page["next"]?.string, hidden + (page["hidden"]?.integer ?? 0))
        } while cursor != nil
        return hidden
    }
}

struct SizeCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "du", abstract: "Show the size of a subtree, and its largest children.",
        discussion: """
            The size is that of the values, as for a quota. If there are too many children, the list has \
            those with the greatest share of either the size or the znodes.

              aviary du /app -n 5
            """)

    @Argument(help: "The top of the subtree.") var path: PathArgument = .root
    @Option(name: [.customShort("n"), .long], help: "How many children to list.") var limit: Int =
        20
    @Flag(help: "Accept a state that is a moment old. This also works without a quorum.") var local:
        Bool = false
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    var canAddLocal: Bool { !local }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let request = Request(
            .GET, "/v1/sizes", path.path,
            ["limit": "\(limit)", "consistency": Request.consistency(isLocal: local)])
        let total = try await withProgress("counting") { () throws(AviaryError) in
            try await client.send(request.withLongTimeout()).json()
        }
        if format.json { return output(json: total) }
        let rows = ([total] + total[all: "children"]).map { part in
            let place = part["name"]?.string.map { path.path.appending($0.utf8) } ?? path.path
            return [sizeText(part["bytes"]?.integer ?? 0), part[cell: "znodes"], "\(place)"]
        }
        output(table: [["SIZE", "ZNODES", "PATH"]] + rows)
        if let rest = Self.rest(of: total) {
            printNotice("not listed: \(rest). -n lists up to 1000 children")
        }
        warn(hidden: total["hidden"]?.integer ?? 0)
    }

    /// What the listed children leave out; nil if they are all.
    private static func rest(of total: JSONValue) -> String? {
        guard let children = total["otherChildren"]?.integer else { return nil }
        let znodes = total["otherZnodes"]?.integer ?? 0
        return """
            \(children) \(children == 1 ? "child" : "children"), with \(znodes) \
            \(znodes == 1 ? "znode" : "znodes") and \(sizeText(total["otherBytes"]?.integer ?? 0))
            """
    }
}

func warn(hidden: Int64) {
    if hidden > 0 { printNotice("ACLs hide the children of \(hidden) of the znodes") }
}

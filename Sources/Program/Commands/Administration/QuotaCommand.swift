import ArgumentParser
import AviaryKit
import JSON
import Jute

struct QuotaCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "quota", abstract: "Show, set or remove the limits of a subtree.",
        discussion: """
            A write that would exceed a limit is refused. A limit that you leave out stays as it \
            is.

              aviary quota /teams/web --max-znodes 10000 --max-bytes 50MiB
              aviary quota /teams/web             # the limits, and how much is used
              aviary quota /teams/web --remove
            """)

    @Argument(help: "The top of the subtree.") var path: PathArgument
    @Option(help: .init("The most znodes, including the top.", valueName: "n"))
    var maxZnodes: Int64?
    @Option(help: .init("The most bytes in all values together.", valueName: "size"))
    var maxBytes: SizeArgument?
    @Flag(help: "Remove the limits.") var remove = false
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let isSetting = maxZnodes != nil || maxBytes != nil
        if isSetting || remove, path.hasLastSlash { throw AviaryError(.usage, WrittenPath.rule) }
        if remove {
            if isSetting { throw AviaryError(.usage, "--remove cannot be combined with a limit") }
            _ = try await client.send(Request(.DELETE, "/v1/quotas", path.path).fenced())
            return
        }
        let read = Request(.GET, "/v1/quotas", path.path, ["consistency": "linearizable"])
        var present: JSONValue?
        if (maxZnodes == nil) != (maxBytes == nil) {
            do { present = try await client.send(read).json() } catch  where error.kind == .notFound
            {}
        }
        let write = Request(.PUT, "/v1/quotas", path.path).fenced().repeatable().with { json in
            json.member("maxZnodes", maxZnodes ?? present?["maxZnodes"]?.integer)
            json.member(
                "maxBytes", maxBytes.map { Int64($0.bytes) } ?? present?["maxBytes"]?.integer)
        }
        let quota = try await client.send(isSetting ? write : read).json()
        if format.json { return output(json: quota) }
        output(table: [
            ["", "USED", "LIMIT"],
            ["znodes", quota[cell: "znodes"], quota[cell: "maxZnodes"]],
            ["bytes", quota[cell: "bytes"], quota[cell: "maxBytes"]],
        ])
    }
}

import ArgumentParser
import AviaryKit
import Basics
import Foundation
import JSON
package import Jute
import Text

/// A command that talks to a running ensemble.
protocol ClientCommand: AsyncParsableCommand, Sendable {
    var connection: ConnectionOptions { get }
    /// Whether the command needs its token for as long as a program runs, or a user watches.
    var runsLong: Bool { get }
    /// Whether the command needs a leader as it was called, but would need none with `--local`.
    var canAddLocal: Bool { get }
    func connect() throws(AviaryError) -> EnsembleClient
    func run(_ client: EnsembleClient) async throws(AviaryError)
}

extension ClientCommand {
    var runsLong: Bool { false }
    var canAddLocal: Bool { false }

    func connect() throws(AviaryError) -> EnsembleClient { try connection.client() }

    func run() async {
        do throws(AviaryError) {
            let client = try connect()
            if runsLong, let end = try connection.effectiveConnection().endOfFixedToken {
                printNotice(
                    "the token expires on \(end), and this command then loses its access. With --token @FILE, it reads each new token from that file"
                )
            }
            try await run(client)
        } catch  where canAddLocal && error.kind == .unavailable && error.response?.status == 503 {
            error.adding(advice: "With --local, a node answers from its own state.").exit()
        } catch {
            error.exit()
        }
    }
}

/// If nothing names the nodes, such a command asks this machine's service, however that was set up.
protocol AdministrativeCommand: ClientCommand {}

extension AdministrativeCommand {
    func connect() throws(AviaryError) -> EnsembleClient { try connection.administrativeClient() }
}

/// A token, or the one in `@FILE`.
func readToken(_ argument: String) throws(AviaryError) -> String {
    argument.hasPrefix("@") ? try readInput(argument, as: TextDecoder.value) : argument.trimmed
}

/// Like `readInput`, for text. `decode` is a function of `TextDecoder`.
func readInput<Decoded>(_ argument: String, as decode: ([UInt8]) throws(EncodingError) -> Decoded)
    throws(AviaryError) -> Decoded
{
    let content = try readInput(argument)
    do { return try decode(content) } catch {
        throw AviaryError(.usage, "\(argument.trimmingPrefix("@")) \(error)")
    }
}

/// The value of an environment variable; nil if it is missing or empty.
func environment(_ name: String) -> String? {
    ProcessInfo.processInfo.environment[name].flatMap { $0.isEmpty ? nil : $0 }
}

/// The bytes that an argument stands for: standard input for `-`, a file for `@FILE`, and otherwise
/// the argument itself.
func readInput(_ argument: String) throws(AviaryError) -> [UInt8] {
    guard argument == "-" || argument.hasPrefix("@") else {
        // The string has lost the bytes that are not UTF-8.
        let original = cStrings(CommandLine.unsafeArgv).last {
            String(decoding: $0, as: UTF8.self).utf8.elementsEqual(argument.utf8)
        }
        return original ?? Array(argument.utf8)
    }
    let name = argument == "-" ? argument : String(argument.dropFirst())
    let descriptor = try openInput(name)
    defer { if name != "-" { close(descriptor) } }
    var (content, piece) = ([UInt8](), [UInt8](repeating: 0, count: 64 << 10))
    while content.count <= juteBufferBytes.upperBound {
        let count = read(descriptor, &piece, piece.count)
        guard count >= 0 else { throw AviaryError(.usage, "\(name): \(systemError)") }
        if count == 0 { return content }
        content += piece[..<count]
    }
    throw AviaryError(
        .usage, "\(name): a value must be smaller than jute.maxbuffer, which is at most 16 MiB")
}

/// Opens a file for reading; `-` is standard input.
func openInput(_ name: String) throws(AviaryError) -> Int32 {
    let descriptor = name == "-" ? STDIN_FILENO : open(name, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw AviaryError(.usage, "\(name): \(systemError)") }
    var status = stat()
    if fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFDIR {
        throw AviaryError(.usage, "\(name) is a folder, not a file")
    }
    return descriptor
}

var systemError: String { String(cString: strerror(errno)) }

struct DurationArgument: ExpressibleByArgument {
    let value: Duration

    init(_ value: Duration) { self.value = value }

    init?(argument: String) {
        guard let value = Duration(parsing: argument), value <= .seconds(86_400 * 365) else {
            return nil
        }
        self.value = value
    }

    var defaultValueDescription: String { "\(value.components.seconds)s" }
}

/// How long something lives. It needs a unit.
struct LifetimeArgument: ExpressibleByArgument {
    let value: Duration

    init(_ value: Duration) { self.value = value }

    init?(argument: String) {
        guard Duration(lifetime: argument) != nil else {
            printNotice("this must be a duration with a unit, such as 500ms, 30s or 1h")
            return nil
        }
        guard let value = DurationArgument(argument: argument)?.value else { return nil }
        self.value = value
    }

    var defaultValueDescription: String { "\(value.components.seconds)s" }
}

struct SizeArgument: ExpressibleByArgument {
    let bytes: Int

    init?(argument: String) {
        guard let bytes = Int(size: argument) else { return nil }
        self.bytes = bytes
    }
}

/// The path of a znode as an argument. The first slash may be missing, and a last one is ignored.
struct PathArgument: ExpressibleByArgument {
    static let root = PathArgument(path: .root)

    let path: ZnodePath
    /// As in `/apps/$name`, if the variable is not set.
    private(set) var hasLastSlash: Bool = false

    var text: String { String(decoding: path.bytes, as: UTF8.self) }
    var defaultValueDescription: String { "\(path)" }

    /// Completes the names of children, with the connection that the environment describes.
    static let defaultCompletionKind = CompletionKind.custom { _, _, typed async in
        let slash = typed.lastIndex(of: "/")
        let parent = slash.map { String(typed[...$0]) } ?? "/"
        let prefix = slash.map { String(typed[$0...].dropFirst()) } ?? typed
        let request = Request(
            .GET, "/v1/children", PathArgument(argument: parent)?.path,
            [
                "prefix": prefix.isEmpty ? nil : prefix, "include": "stat", "limit": "1000",
                "consistency": "local",
            ])
        // A shell cannot show errors while it completes a word.
        let page = try? await ConnectionOptions.parse([]).client().send(request, within: .zero)
            .json()
        return (page?[all: "children"] ?? []).flatMap { child in
            let path = parent + child[cell: "name"]
            return child["stat"]?["numChildren"] == .integer(0) ? [path] : [path, path + "/"]
        }
    }
}

extension PathArgument {
    init?(argument: String) {
        var text = argument.hasPrefix("/") ? argument : "/" + argument
        hasLastSlash = text.utf8.count > 1 && text.hasSuffix("/")
        if hasLastSlash { text.removeLast() }
        path = ZnodePath(text)
        // An empty argument usually comes from a variable that is not set. It must not mean `/`.
        guard !argument.isEmpty, path.isValid else {
            printNotice(
                """
                a name in a path must not be empty, . or .., and must have no control character, \
                emoji or private character
                """)
            return nil
        }
    }
}

/// The path of a znode that a command writes. It must not end with a slash.
struct WrittenPath: ExpressibleByArgument {
    let path: ZnodePath

    var text: String { String(decoding: path.bytes, as: UTF8.self) }

    static let defaultCompletionKind: CompletionKind = PathArgument.defaultCompletionKind

    static let rule: String =
        "the path of a write must not end with a slash, because a variable may have been empty"

    init?(argument: String) {
        guard let stated = PathArgument(argument: argument) else { return nil }
        guard !stated.hasLastSlash else {
            printNotice(Self.rule)
            return nil
        }
        path = stated.path
    }
}

/// The earlier moment that an argument names. An age and a time without a zone are read here, with
/// the user's clock and zone.
package struct MomentArgument: Sendable {
    package let point: HistoryPoint

    @Sendable package init(_ argument: String) throws {
        do {
            let now = Int64(Date().timeIntervalSince1970 * 1_000)
            point =
                switch try HistoryPoint(parsing: argument, now: now) {
                // No history is older than 2001, and a node would take such a number for seconds.
                case .milliseconds(..<1_000_000_000_000): .milliseconds(0)
                case let point: point
                }
        } catch {
            throw ValidationError("it \(error).")
        }
    }

    /// The form for the HTTP interface.
    var text: String {
        switch point {
        case .zxid(let zxid): "\(zxid)"
        case .milliseconds(let time): "\(time)"
        }
    }
}

struct FormatOptions: ParsableArguments {
    @Flag(help: "Print JSON, one object on each line.")
    var json = false
}

struct FreshnessOptions: ParsableArguments {
    @Flag(help: "Accept a value that is a moment old. This also works without a quorum.")
    var local = false

    @Option(
        help: .init("Read an earlier state: \(HistoryPoint.forms).", valueName: "moment"),
        transform: MomentArgument.init)
    var at: MomentArgument?

    @Option(help: .init("Accept a value that is at most this old.", valueName: "duration"))
    var maxStale: DurationArgument?

    func validate() throws {
        if local, maxStale != nil { throw ValidationError("Use --local or --max-stale, not both.") }
    }

    var needsQuorum: Bool { !local && at == nil && maxStale == nil }
    var consistency: String { Request.consistency(isLocal: !needsQuorum) }
    var maximumAge: String? { maxStale.map { "\($0.value.milliseconds)ms" } }

    func read(_ resource: String, _ path: ZnodePath, values: Document.Values? = nil) -> Request {
        Request(
            .GET, resource, path,
            [
                "consistency": consistency, "at": at?.text, "maxStale": maximumAge,
                "values": values?.rawValue,
            ])
    }
}

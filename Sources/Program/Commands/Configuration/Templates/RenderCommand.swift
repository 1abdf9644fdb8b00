import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute
import Synchronization

struct RenderCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "render", abstract: "Keep a file up to date from a subtree and a template.",
        discussion: """
            TEMPLATE is Mustache: {{db.host}} is a value, and {{#web._children}}{{_name}} \
            {{.}}{{/web._children}} is a loop. After OUTPUT has changed, COMMAND runs until it \
            succeeds. During an outage, OUTPUT stays as it is. SIGHUP reads TEMPLATE again.

              aviary render /services nginx.mustache /etc/nginx/nginx.conf \\
                --check 'nginx -t -c "$AVIARY_FILE"' -- nginx -s reload
            """)

    @Argument(help: "The top of the subtree.") var path: PathArgument
    @Argument(help: "The template.", completion: .file()) var template: String
    @Argument(
        help: .init("The file to write; - for standard output.", valueName: "output"),
        completion: .file()) var file: String
    @Option(
        help: .init(
            "A shell command that must accept the new file, $AVIARY_FILE, before it replaces OUTPUT.",
            valueName: "line"))
    var check: String?
    @Option(
        help:
            "With text, all values are strings (AVIARY_VALUES; default: exact)."
    )
    var values: Document.Values?
    @Flag(
        inversion: .prefixedNo,
        help: "If a tag is wrong, or a value is missing, keep OUTPUT as it is.")
    var strict: Bool = true
    @Option(
        name: .customLong("mode"),
        help: .init(
            "The permissions of OUTPUT, such as 644 (default: 600 for a new file).",
            valueName: "octal"),
        transform: Self.permissions)
    var permissions: UInt32?
    @Option(
        help: .init(
            "Stop COMMAND after this time (default: 60s, and no limit with --once).",
            valueName: "duration"))
    var reloadTimeout: DurationArgument?
    @OptionGroup var follow: FollowOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions
    @Argument(parsing: .postTerminator, help: "The command that reloads, after --.") var command:
        [String] = []

    @Sendable private static func permissions(_ text: String) throws -> UInt32 {
        guard text.count >= 3, let mode = UInt32(text, radix: 8), mode <= 0o777 else {
            throw ValidationError("it must be three octal digits, such as 640.")
        }
        return mode
    }

    func validate() throws {
        let (from, to) = (URL(fileURLWithPath: template), URL(fileURLWithPath: file))
        if file != "-", from.resolvingSymlinksInPath() == to.resolvingSymlinksInPath() {
            throw ValidationError("The output would overwrite the template.")
        }
        if let cache = follow.cache.map({ URL(fileURLWithPath: $0).resolvingSymlinksInPath() }),
            [from, to].contains(where: { $0.resolvingSymlinksInPath().path == cache.path })
        {
            throw ValidationError("The cache would overwrite the template or the output.")
        }
        if reloadTimeout?.value == .zero {
            throw ValidationError("--reload-timeout must be more than zero.")
        }
        if file == "-", check != nil || permissions != nil || !command.isEmpty {
            throw ValidationError("--check, --mode and a command need a file as the output.")
        }
    }

    private var mode: Document.Values {
        get throws(AviaryError) { try connection.values(stated: values) ?? .exact }
    }

    /// Collects what arrives while a file is being checked or reloaded.
    private final class Inbox: Sendable {
        let state: Mutex<DocumentState?> = Mutex(nil)
        let hasHangup: Atomic<Bool> = Atomic(false)
        let wakeUps: (stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation) =
            AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))

        func wake() { wakeUps.continuation.yield() }
    }

    var runsLong: Bool { !follow.once }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let template = try Template(file: template, output: file)
        // A wrong folder must end the command now, because later errors are only reported.
        if file != "-" { _ = try NewFile(replacing: file, permissions: 0o600) }
        let inbox = Inbox()
        let supervisor = Supervisor(.renderer(isFollowing: !follow.once)) {
            inbox.hasHangup.store(true, ordering: .sequentiallyConsistent)
            inbox.wake()
        }
        let work = Task { try await keepCurrent(template, client: client, inbox: inbox) }
        supervisor.beforeExit { await work.stop(within: .seconds(3)) }
        await supervisor.run {
            try await work.value
            return 0
        }
    }

    private func keepCurrent(_ first: Template, client: EnsembleClient, inbox: Inbox)
        async throws(AviaryError)
    {
        var feed = DocumentFeed(client: client, path: path, values: try mode, options: follow)
        var (template, state) = (first, try await feed.first())
        var warned: Set<Template.Warning> = []
        if follow.once {
            return try await publish(
                text(template, state: state, warned: &warned), state: state, feed: feed)
        }
        Task { [feed] in
            var feed = feed
            while let next = await feed.next() {
                inbox.state.withLock { $0 = next }
                inbox.wake()
            }
        }
        var (delay, timer): (Duration?, Task<Void, Never>?) = (nil, nil)
        inbox.wake()
        for await _ in inbox.wakeUps.stream where !Task.isCancelled {
            timer?.cancel()
            state = inbox.state.withLock { $0.take() } ?? state
            if inbox.hasHangup.exchange(false, ordering: .sequentiallyConsistent) {
                reloadTemplate(&template)
            }
            do {
                try await publish(
                    text(template, state: state, warned: &warned), state: state, feed: feed)
                delay = nil
            } catch {
                if Task.isCancelled { return }
                delay = min(.seconds(30), (delay ?? .milliseconds(500)) * 2)
                printNotice("\(error); trying again in \(delay?.components.seconds ?? 0) s")
            }
            timer = Task { [delay] in if await waitUntilDue(after: delay) { inbox.wake() } }
        }
    }

    /// Waits for the delay after a failure, or else until the output is deleted.
    private func waitUntilDue(after delay: Duration?) async -> Bool {
        if let delay { return await pause(delay) }
        while file != "-", await pause(.seconds(1)) {
            if access(file, F_OK) != 0 { return true }
        }
        return false
    }

    private func reloadTemplate(_ parsed: inout Template) {
        guard template != "-" else { return }
        do { parsed = try Template(file: template, output: file) } catch {
            printNotice("\(error); keeping the last template")
        }
    }

    /// Prints only the warnings that the last text did not have.
    private func text(
        _ template: Template, state: DocumentState, warned: inout Set<Template.Warning>
    ) throws(AviaryError) -> [UInt8] {
        let (text, warnings) = template.render(
            state.document, named: String(decoding: path.path.name, as: UTF8.self), values: try mode
        )
        for warning in warnings where !warned.contains(warning) {
            printNotice("warning: \(warning.text)")
        }
        warned = Set(warnings)
        if warnings.contains(where: { $0.isError || strict && $0.failsStrict }) {
            throw AviaryError(
                .notFound,
                warnings.contains(where: \.isError)
                    ? "a value would be damaged or leave its place, so nothing is written"
                    : "a tag is wrong, or its value is missing or does not fit, so nothing is written. An optional value is {{#x}}{{.}}{{/x}}, and --no-strict leaves a gap"
            )
        }
        return Array(text.utf8)
    }

    private func publish(_ text: [UInt8], state: DocumentState, feed: DocumentFeed)
        async throws(AviaryError)
    {
        let target = RenderedFile(
            path: file, permissions: permissions, check: check, command: command,
            variables: try connection.childVariables(),
            reloadLimit: reloadTimeout?.value ?? (follow.once ? nil : .seconds(60)))
        if file == "-" {
            output(text)
        } else if try await target.write(text), !follow.once {
            printNotice("wrote \(file)")
        }
        feed.saveToCache(state)
        try await target.reloadIfDue()
    }
}

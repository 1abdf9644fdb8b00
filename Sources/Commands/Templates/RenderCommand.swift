import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute

struct RenderCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "render", abstract: "Keep a file up to date from a subtree and a template.",
        discussion: """
            TEMPLATE is Mustache: {{db.host}} is a value, and {{#web._children}}{{_name}} \
            {{.}}{{/web._children}} is a loop. After OUTPUT has changed, COMMAND runs until it \
            succeeds. During an outage, OUTPUT stays as it is.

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
    @OptionGroup var follow: FollowOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions
    @Argument(parsing: .postTerminator, help: "The command that reloads, after --.") var command:
        [String] = []

    func validate() throws {
        let (from, to) = (URL(fileURLWithPath: template), URL(fileURLWithPath: file))
        if file != "-", from.resolvingSymlinksInPath() == to.resolvingSymlinksInPath() {
            throw ValidationError("The output would overwrite the template.")
        }
        if file == "-", check != nil || !command.isEmpty {
            throw ValidationError("--check and a command need a file as the output.")
        }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let template = try Template(file: template)
        // A wrong folder must end the command now, because later errors are only reported.
        if file != "-" { _ = try NewFile(replacing: file, permissions: 0o666) }
        var follower = DocumentFollower(client, path.path)
        var document = try await follower.first(isPatient: !follow.once)
        var delay: Duration?
        while true {
            do {
                try await publish(
                    template.text(
                        for: document, named: String(decoding: path.path.name, as: UTF8.self)))
                delay = nil
            } catch  where !follow.once {
                delay = min(.seconds(30), (delay ?? .milliseconds(500)) * 2)
                note("\(error); trying again in \(delay?.components.seconds ?? 0) s")
            }
            if follow.once { return }
            document = await follower.next(calm: follow.calm, within: delay) ?? document
        }
    }

    /// Exists while a reload is due, so that the next start of this command repeats a failed one too.
    private var reminder: String {
        let url = URL(fileURLWithPath: file)
        return url.deletingLastPathComponent().path + "/.\(url.lastPathComponent).reload"
    }

    private func publish(_ text: [UInt8]) async throws(AviaryError) {
        if file == "-" { return output(text) }
        if FileManager.default.contents(atPath: file)?.elementsEqual(text) != true {
            let new = try NewFile(replacing: file, permissions: 0o666)
            try new.append(text)
            if let check,
                let failure = await ShellCommand.failure(
                    of: check, adding: ["AVIARY_FILE": new.temporaryPath], within: .seconds(60))
            {
                throw AviaryError(
                    .other, "the check has failed (\(failure)), so \(file) stays as it is")
            }
            if !command.isEmpty { try NewFile(replacing: reminder, permissions: 0o666).finish() }
            try new.finish()
            if !follow.once { note("wrote \(file)") }
        }
        guard !command.isEmpty, access(reminder, F_OK) == 0 else { return }
        let status = await (try Child(command, adding: connection.childVariables)).wait()
        guard status == 0 else {
            throw AviaryError(.other, "\(command[0]) has ended with the status \(status)")
        }
        unlink(reminder)
    }
}

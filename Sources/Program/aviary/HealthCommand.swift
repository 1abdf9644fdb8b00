import ArgumentParser
import AviaryKit
import Commands
import Foundation
import SetUp
import Settings
import TLS

/// The health check of a container or a service.
struct HealthCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "health",
        abstract: "Check that this machine's node is ready, or say why not.",
        discussion: """
            It finds the node with the same settings as `aviary serve`; without any, it checks the Debian package's node. \
            It needs no token. The exit status is 0 if the node is synchronized with a leader, and otherwise 1. It ignores your login; `aviary status` checks an ensemble.

              aviary health
              aviary health --config /etc/aviary/aviary.cfg
            """)

    @Option(help: "The configuration, as for `aviary serve`.") var config: String?

    func run() async {
        let file = findFile()
        var draft = Preflight.draft(file: file, arguments: [])
        let configuration = draft.configuration
        do {
            // The certificate need not be valid for a local address, and the request has no secret.
            let call = SingleRequest(tls: try Self.tlsContext(configuration), checksServer: false)
            _ = try await call.get("/readyz", at: InstalledService.url(of: configuration))
            printAndFlush("ready")
        } catch let error as AviaryError where error.knownCode == .nodeBehind {
            // A supervisor restarts an unhealthy container, which would put the node further behind.
            printAndFlush("synchronized, but behind the quorum")
        } catch {
            draft.finish()
            let lack =
                configuration.reasonToStandBy ?? draft.configuration.tracesWithoutData
                ?? draft.configuration.lackOfAddress(file: file)
            if configuration.ensemble.declared.isEmpty {
                fail(
                    SetUpError(
                        lack
                            ?? "\("\(error)".trimmingCharacters(in: ["."])). For the ensemble of your login, use `aviary status`."
                    ))
            }
            let hint =
                "\nIf other members have lost their data, `aviary restore --dry-run` shows what to do."
            fail(SetUpError("\(error)" + (lack == nil ? hint : "")))
        }
    }

    /// The stated file. Without any stated setting, it is that of the package's node.
    private func findFile() -> String? {
        let stated = Preflight.draft(file: config, arguments: []).configuration
        let file: String = InstalledService.folder + "/aviary.cfg"
        // The file's relative paths start at its folder.
        guard config == nil, stated.texts.keys.allSatisfy({ $0.hasPrefix("log.") }),
            access(file, R_OK) == 0, chdir(InstalledService.folder) == 0
        else { return config }
        return file
    }

    /// A node that demands a certificate gets its own.
    private static func tlsContext(_ configuration: Configuration) throws -> TLSContext? {
        var http = configuration.http
        guard http.clientAuth == .need else {
            return try TLSContext(TLSContext.Settings())
        }
        if configuration.ensemble.isManaged {
            http.certificate = MemberFiles(in: configuration.dataDirectory).certificate
        }
        return try SecurityFiles.httpsProfile(http)?.context
    }
}

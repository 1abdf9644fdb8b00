import ArgumentParser
package import AviaryKit
import JSON
import Text

struct WhoAmICommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "whoami", abstract: "Show which ensemble you reach, and your rights there.",
        discussion: """
              aviary whoami
              aviary whoami --context prod
            """)

    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let me = try await client.send(Request(.GET, "/v1/whoami")).json()
        if format.json { return output(json: me) }
        let identities = me[all: "identities"].map { "\($0[cell: "scheme"]):\($0[cell: "id"])" }
        let end = me["expires"]?.integer.map { [["expires", TimeText.local($0)]] } ?? []
        output(
            table: await client.identityRows(of: me)
                + [["identities", identities.joined(separator: " ")]] + end
                + Self.rows(ofIssued: me))
    }

    private static func rows(ofIssued me: JSONValue) -> [[String]] {
        guard case .object(let claims)? = me["claims"] else { return [] }
        let rules = me[all: "rules"].compactMap(\.string)
        return [["rules", rules.isEmpty ? "(none matches)" : rules.joined(separator: " ")]]
            + claims.members.map { claim in
                ["claim", oneLine(claim.key + "=".utf8 + claim.value.encoded)]
            }
    }
}

extension EnsembleClient {
    /// Prints which ensemble the client reaches, and its name and rights there.
    package func printIdentity() async throws(AviaryError) {
        let me = try await send(Request(.GET, "/v1/whoami"), within: .zero).json()
        output(table: await identityRows(of: me))
    }

    fileprivate func identityRows(of me: JSONValue) async -> [[String]] {
        let rights = me[all: "subtrees"].map { "\($0[cell: "role"]):\($0[cell: "path"])" }
        return [
            ["ensemble", await ensembleText()],
            ["name", me["name"]?.string == nil ? "(none)" : me[cell: "name"]],
            ["rights", rights.isEmpty ? me[cell: "role"] : rights.joined(separator: " ")],
        ]
    }

    /// Such as `prod at https://a:7181`.
    func ensembleText() async -> String {
        // The addresses are enough for a client that may not read the name.
        let cluster = try? await send(Request(.GET, "/v1/cluster"), within: .zero).json()
        let addresses = knownNodes.present.map { "\($0)" }.joined(separator: ", ")
        guard let cluster, cluster["id"]?.string != nil else { return addresses }
        return "\(cluster[cell: "id"]) at \(addresses)"
    }
}

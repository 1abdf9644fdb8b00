import ArgumentParser
import AviaryKit
import JSON
import Text

struct ClientsCommand: AdministrativeCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "clients",
        abstract: "Show who uses the ensemble, the busiest first (administrators).",
        discussion: """
            The rate is that of the last ten seconds. Each member counts HTTP requests since its start.

              sudo aviary clients
            """)

    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let report = try await client.send(Request(.GET, "/v1/clients")).json()
        for id in report[all: "missing"].compactMap(\.integer) {
            printNotice(
                "warning: the counts of member \(id) are missing; it is down, or runs ZooKeeper"
            )
        }
        if format.json { return output(json: report) }
        let rows = report[all: "clients"].map {
            [
                $0[cell: "name"], $0[cell: "requestsPerMinute"], $0[cell: "requests"],
                $0[cell: "refusals"],
                $0[cell: "subscriptions"], TimeText.local($0["lastUse"]?.integer ?? 0),
            ]
        }
        output(
            table: [["NAME", "PER MINUTE", "REQUESTS", "REFUSED", "SUBSCRIPTIONS", "LAST USE"]]
                + rows)
    }
}

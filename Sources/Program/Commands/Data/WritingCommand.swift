import ArgumentParser
import AviaryKit

struct MessageOptions: ParsableArguments {
    @Option(
        name: .shortAndLong, parsing: .unconditional,
        help: .init(
            "Say why, for the history. Its first line is stored, up to 256 bytes.",
            valueName: "text"))
    var message: String?
}

/// A command whose writes can have a message.
protocol WritingCommand: ClientCommand {
    var reason: MessageOptions { get }
}

extension WritingCommand {
    func connect() throws(AviaryError) -> EnsembleClient {
        let client = try connection.client()
        return reason.message.map(client.withWriteMessage) ?? client
    }
}

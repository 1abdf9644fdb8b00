import CProcess
import Settings

/// Overwrites tokens and passwords among the arguments, because every user can list those.
enum SecretArguments {
    private static let options: Set<String> = ["--token", "--held-token", "--user"]
    /// Invitations and login codes.
    private static let codePrefixes: [String] = ["avyjoin_", "avylogin_"]
    /// The commands that take settings as flags. The others need not prepare the list of settings.
    private static let settingCommands: Set<String> = ["serve", "join", "init", "local", "config"]

    /// For each argument, how many of its last bytes are secret. A child's command stays as it is.
    static func lengths(in arguments: [String]) -> [Int] {
        var options = options
        if arguments.dropFirst().first.map(settingCommands.contains) == true {
            options.formUnion(
                Configuration.reference.flatMap(\.keys).filter(\.isSecret).map(\.flag))
        }
        let end = arguments.firstIndex(of: "--") ?? arguments.count
        return arguments.indices.map { index in
            guard index > 0, index < end else { return 0 }
            let argument = arguments[index]
            if codePrefixes.contains(where: argument.hasPrefix) { return argument.utf8.count }
            let parts = argument.split(separator: "=", maxSplits: 1)
            let value =
                options.contains(arguments[index - 1])
                ? argument[...]
                : parts.count == 2 && options.contains(String(parts[0])) ? parts[1] : ""
            return value.hasPrefix("@") ? 0 : value.utf8.count
        }
    }

    static func overwrite() {
        guard var start = aviary_arguments() else { return }
        for secret in lengths(in: CommandLine.arguments) {
            let length = strlen(start)
            // Bytes that are not UTF-8 are longer in a string.
            let count = min(secret, Int(length))
            (start + Int(length) - count).update(repeating: CChar(UInt8(ascii: "*")), count: count)
            start += Int(length) + 1
        }
    }
}

/// One key of a configuration file. Each key is also an environment variable and a flag.
package struct ConfigurationKey: Sendable {
    /// The name in a file: `tickTime`, `http.port`, `server.N`.
    package let name: String
    /// The default, as `--help` shows it.
    package let defaultText: String?
    /// One line for `--help`.
    package let summary: String
    /// A remark for `--help` about a key that Aviary supports only with one value, or not at all.
    /// Nil for all other keys.
    package let note: String?
    /// Whether error messages must leave out the value.
    package let isSecret: Bool
    /// Whether the flag can be used without a value. It then means true.
    package let isFlag: Bool
    let apply: @Sendable (String, inout Configuration) throws(BadValue) -> Void
    package var isPath = false
    /// Whether the value can have several elements, separated by commas.
    package var isList: Bool = false
    /// What the operator should know about a value that was accepted.
    var warning: @Sendable (String) -> String? = { _ in nil }

    /// `--http-tls-client-ca` for `http.tls.clientCA`.
    package var flag: String { Self.flag(of: name) }
    /// `AVIARY_HTTP_TLS_CLIENT_CA` for `http.tls.clientCA`.
    var environmentVariable: String { Self.environmentVariable(of: name) }

    package static func flag(of name: String) -> String {
        "--" + words(of: name).replacing(".", with: "-")
    }

    static func environmentVariable(of name: String) -> String {
        environmentPrefix + words(of: name).replacing(".", with: "_").uppercased()
    }

    static let environmentPrefix = "AVIARY_"

    /// Only Aviary's own keys have these prefixes. So an unknown key with one of them cannot belong
    /// to ZooKeeper: it is a mistake of the operator.
    static let ownPrefixes = [
        "http.", "history.", "recovery.", "backup.", "cluster.", "disk.", "log.", "clients.",
    ]

    /// Converts a key to lower case, and adds a dot between a small letter and a capital:
    /// `http.tls.client.ca` for `http.tls.clientCA`.
    private static func words(of name: String) -> String {
        var words = ""
        for character in name {
            if character.isUppercase, words.last?.isLowercase == true { words.append(".") }
            words.append(character)
        }
        return words.lowercased()
    }
}

extension ConfigurationKey {
    /// A key whose value is stored in a property of the configuration.
    init<Value>(
        _ name: String, _ format: ValueFormat<Value>,
        _ place: WritableKeyPath<Configuration, Value> & Sendable, default defaultText: String?,
        secret isSecret: Bool = false, _ summary: String
    ) {
        self.init(
            name: name, defaultText: defaultText, summary: summary, note: nil,
            isSecret: isSecret, isFlag: Value.self == Bool.self
        ) { text, configuration throws(BadValue) in
            configuration[keyPath: place] = try format(text)
        }
        isPath = format.isPath
        warning = format.warning
        isList = format.isList
    }

    /// A key whose value is stored in an optional property. Without the key, the property is nil.
    init<Value>(
        _ name: String, _ format: ValueFormat<Value>,
        _ place: WritableKeyPath<Configuration, Value?> & Sendable,
        default defaultText: String? = nil, secret isSecret: Bool = false, _ summary: String
    ) {
        self.init(
            name, format.map(Optional.some), place, default: defaultText, secret: isSecret, summary)
    }
}

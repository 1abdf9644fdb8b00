import Client
import Jute
import Zab

extension Configuration {
    /// Combines a file, environment variables and flags.
    ///
    /// A flag overrides an environment variable, and both override the file. Every value is
    /// checked, even if it is not used.
    ///
    /// - Parameters:
    ///   - file: The path of a `zoo.cfg`, or nil.
    ///   - environment: The environment variables of the process. Variables that do not start with
    ///     `AVIARY_` are ignored.
    ///   - arguments: The flags, such as `--http-port 7182` or `--http-port=7182`. If a Boolean
    ///     flag such as `--http-insecure` has no value, it means true.
    /// - Returns: The configuration, and warnings for the operator.
    /// - Throws: The first error, with its place: the file and line, the variable, or the flag.
    static func load(
        file: String? = nil, environment: [String: String] = [:], arguments: [String] = []
    ) throws(ConfigurationError) -> (configuration: Configuration, warnings: [String]) {
        var draft = try Draft(file: file, environment: environment, arguments: arguments)
        let configuration = try draft.finished()
        return (configuration, draft.warnings)
    }

    /// Every key, in groups with titles.
    static var reference: [(title: String, keys: [ConfigurationKey])] {
        let families = [
            ("server.N", nil, "server N: \(Server.form)"),
            ("group.G", nil, "servers of group G of a hierarchical quorum: N:N…"),
            ("weight.N", "1", "weight of server N in its group"),
        ].map { name, defaultText, summary in
            // `Draft.applyFamily` reads these keys.
            ConfigurationKey(
                name: name, defaultText: defaultText, summary: summary, note: nil, isSecret: false,
                isFlag: false
            ) { _, _ in }
        }
        return [("Members", families)] + ConfigurationKey.groups
    }

    /// Every key with its flag, its default and its meaning.
    static var help: String {
        reference.flatMap(\.keys).map { key in
            let note = key.note ?? key.defaultText.map { "default: \($0)" }
            let flag = key.flag.replacing(/-[ng]$/) { $0.output.uppercased() }
            return "  \(flag)" + (note.map { " (\($0))" } ?? "") + "\n      \(key.summary)"
        }.joined(separator: "\n")
    }
}

extension Draft {
    /// Reads all values, as `Configuration.load` describes it.
    init(
        file: String?, environment: [String: String], arguments: [String]
    ) throws(ConfigurationError) {
        if let file { try read(PropertiesFile(reading: file), named: file) }
        try read(environment: environment)
        try read(arguments: arguments)
    }

    mutating func read(_ properties: PropertiesFile, named file: String) throws(ConfigurationError)
    {
        var seen: [String: Int] = [:]
        for line in properties.lines {
            let origin = "\(file):\(line.number)"
            if let earlier = seen.updateValue(line.number, forKey: line.key) {
                warnings.append(
                    "\(origin): \(line.key) is also on line \(earlier); the last value is used")
            }
            if try !apply(line.key, line.value, from: origin) {
                warnings.append(
                    "\(origin): \(line.key) is not used by Aviary" + Self.suggestion(for: line.key))
            }
        }
    }

    mutating func read(environment: [String: String]) throws(ConfigurationError) {
        // Sort the variables, so that every start reports the same error first.
        let services = environment.keys.filter { $0.hasSuffix("_SERVICE_HOST") }
            .map { $0.dropLast("_SERVICE_HOST".count) }
        for (variable, value) in environment.sorted(by: { $0.key < $1.key })
        where variable.hasPrefix(ConfigurationKey.environmentPrefix)
            && !ClientCommands.variables.contains(variable)
            && !services.contains(where: { Self.isOfKubernetes(variable, value, service: $0) })
        {
            let origin = "environment variable \(variable)"
            let spelling = ConfigurationKey.environmentVariable(of:)
            if let name = Self.name(of: variable, spelling) {
                _ = try apply(name, value, from: origin)
            } else if let prefix = ConfigurationKey.ownPrefixes.first(where: {
                variable.hasPrefix(spelling($0))
            }) {
                throw ConfigurationError(
                    origin: origin, problem: Self.known(below: prefix, \.environmentVariable))
            } else {
                warnings.append("\(origin) is not used by Aviary")
            }
        }
    }

    /// Whether Kubernetes has set a variable for one of its services. For a service `aviary-http`,
    /// it sets `AVIARY_HTTP_SERVICE_HOST`, `AVIARY_HTTP_PORT` and others.
    private static func isOfKubernetes(
        _ variable: String, _ value: String, service: Substring
    ) -> Bool {
        variable.hasPrefix(service + "_SERVICE_") || variable.hasPrefix(service + "_PORT_")
            || (variable == service + "_PORT" && value.contains("://"))
    }

    mutating func read(arguments: [String]) throws(ConfigurationError) {
        var rest = arguments[...]
        while let argument = rest.popFirst() {
            let parts = argument.split(
                separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let flag = String(parts.first ?? "")
            guard let name = Self.name(of: flag, ConfigurationKey.flag(of:)) else {
                throw ConfigurationError(
                    origin: flag,
                    problem: "is not a flag of Aviary"
                        + (flag.hasSuffix(".cfg") ? "; did you mean --config \(flag)?" : ""))
            }
            let value: String
            if parts.count == 2 {
                value = String(parts[1])
            } else if Self.key(name)?.isFlag == true, rest.first?.hasPrefix("--") ?? true {
                value = "true"
            } else if let next = rest.popFirst() {
                value = next
            } else {
                throw ConfigurationError(origin: flag, problem: "needs a value")
            }
            _ = try apply(name, value, from: flag)
        }
    }

    /// Applies one value.
    ///
    /// - Returns: False for an unknown key. It may be a key of ZooKeeper, so it is ignored.
    private mutating func apply(
        _ name: String, _ value: String, from origin: String
    ) throws(ConfigurationError) -> Bool {
        let key = Self.key(name)
        do throws(BadValue) {
            if let key {
                try key.apply(value, &configuration)
            } else if name.hasPrefix("authProvider.") {
                try Self.checkProvider(value)
            } else if try !applyFamily(name, value) {
                guard let prefix = ConfigurationKey.ownPrefixes.first(where: name.hasPrefix) else {
                    return false
                }
                let suggestion = Self.suggestion(for: name)
                throw BadValue(
                    suggestion.isEmpty
                        ? Self.known(below: prefix, \.name) : "there is no such key" + suggestion)
            }
        } catch {
            throw ConfigurationError(
                origin: origin, key: name, value: Self.mayBeSecret(name) ? nil : value,
                problem: error.problem)
        }
        origins[name] = origin
        configuration.texts[name] = value
        return true
    }

    /// Whether the value of a key must not be shown. The value of an unknown key such as
    /// `http.tokn` is hidden too, because the key may be a misspelled `http.token`.
    private static func mayBeSecret(_ name: String) -> Bool {
        if let key = key(name) { return key.isSecret }
        let family = name.prefix { $0 != "." } + "."
        return ConfigurationKey.all.contains { $0.isSecret && $0.name.hasPrefix(family) }
    }

    /// Applies the value of a key `server.N`, `group.G` or `weight.N`. Returns false for other
    /// keys.
    private mutating func applyFamily(_ name: String, _ value: String) throws(BadValue) -> Bool {
        do throws(MembershipError) {
            return try lines.read(name, value)
        } catch {
            throw BadValue(error.problem)
        }
    }

    private static func key(_ name: String) -> ConfigurationKey? {
        ConfigurationKey.all.first { $0.name == name }
    }

    /// The key that belongs to a flag or an environment variable: `server.3` for `AVIARY_SERVER_3`.
    /// Nil if there is none.
    private static func name(of text: String, _ spelling: (String) -> String) -> String? {
        if let key = ConfigurationKey.all.first(where: { spelling($0.name) == text }) {
            return key.name
        }
        for family in MembershipLines.families {
            let start = spelling(family + ".")
            if text.hasPrefix(start), let number = Int(decimal: text.dropFirst(start.count)) {
                return "\(family).\(number)"
            }
        }
        return nil
    }

    private static func known(
        below prefix: String, _ spelling: (ConfigurationKey) -> String
    ) -> String {
        let names = ConfigurationKey.all.filter { $0.name.hasPrefix(prefix) }.map(spelling)
        return "there is no such key; known keys: " + names.joined(separator: ", ")
    }

    /// Names a key that differs only by capital letters, or by one wrong, missing or moved letter.
    private static func suggestion(for name: String) -> String {
        let typed = Array(name.lowercased().utf8)
        let similar = ConfigurationKey.all.first { key in
            let letters = Array(key.name.lowercased().utf8)
            guard abs(letters.count - typed.count) <= 1 else { return false }
            return letters.difference(from: typed).count <= 2
        }
        return similar.map { "; did you mean \($0.name)?" } ?? ""
    }
}

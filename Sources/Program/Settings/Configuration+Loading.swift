import Basics
package import Text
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
    /// - Throws: All problems, each with its place: the file and line, the variable, or the flag.
    package static func load(
        file: String? = nil, environment: [String: String] = [:], arguments: [String] = []
    ) throws(ConfigurationError) -> (configuration: Configuration, warnings: [String]) {
        var draft = try ConfigurationDraft(
            file: file, environment: environment, arguments: arguments)
        let configuration = try draft.finished()
        return (configuration, draft.warnings)
    }

    /// Every key, in groups with titles.
    package static var reference: [(title: String, keys: [ConfigurationKey])] {
        let families = [
            ("server.N", nil, "server N: \(Server.form)"),
            ("group.G", nil, "servers of group G of a hierarchical quorum: N:N…"),
            ("weight.N", "1", "weight of server N in its group"),
        ].map { name, defaultText, summary in
            // `ConfigurationDraft.applyMembershipKey` reads these keys.
            ConfigurationKey(
                name: name, defaultText: defaultText, summary: summary, note: nil, isSecret: false,
                isFlag: false
            ) { _, _ in }
        }
        return [("Members", families)] + ConfigurationKey.groups
    }

    /// Every key with its flag, its default and its meaning.
    package static var help: String {
        let placeholder = /-[ng]$/
        return reference.flatMap(\.keys).map { key in
            let note = key.note ?? key.defaultText.map { "default: \($0)" }
            let flag = key.flag.replacing(placeholder) { $0.output.uppercased() }
            return "  \(flag)" + (note.map { " (\($0))" } ?? "") + "\n      \(key.summary)"
        }.joined(separator: "\n")
    }
}

extension ConfigurationDraft {
    /// Reads all values, as `Configuration.load` describes it.
    package init(
        file: String?, environment: [String: String], arguments: [String]
    ) throws(ConfigurationError) {
        home = environment["HOME"]
        if let file { read(try PropertiesFile(reading: file), named: file) }
        read(environment: environment)
        collectProblem { draft throws(ConfigurationError) in try draft.read(arguments: arguments) }
        if !configuration.ensemble.declared.isEmpty { configuration.ensemble.isManaged = true }
    }

    package mutating func read(_ properties: PropertiesFile, named file: String) {
        let last = Dictionary(properties.lines.map { ($0.key, $0.number) }) { $1 }
        for line in properties.lines {
            let origin = "\(file):\(line.number)"
            if let later = last[line.key], later != line.number {
                warnings.append(
                    "\(file):\(later): \(line.key) is also on line \(line.number); the last value is used"
                )
                continue
            }
            if let problem = line.problem {
                collectProblem { _ throws(ConfigurationError) in
                    throw ConfigurationError(origin: origin, problem: problem)
                }
                continue
            }
            // An invisible character or a quote must not hide a key.
            let visible = line.key.utf8.filter { 0x21...0x7E ~= $0 && !"\"'".utf8.contains($0) }
            let key = String(decoding: visible, as: UTF8.self)
            if !apply(key, line.value, from: origin) {
                warnings.append(
                    "\(origin): \(line.key) is not used by Aviary" + Self.suggestion(for: key))
            }
        }
    }

    /// The variables that client commands read or set. A node ignores them.
    private static let clientVariables: Set<String> = [
        "AVIARY_ENDPOINTS", "AVIARY_TOKEN", "AVIARY_USER", "AVIARY_CACERT", "AVIARY_CERT",
        "AVIARY_KEY", "AVIARY_FENCE", "AVIARY_LOCK_ZXID", "AVIARY_PATH", "AVIARY_FILE",
        "AVIARY_KEEP_ORDER", "AVIARY_VALUES",
    ]

    package mutating func read(environment: [String: String]) {
        // Sort the variables, so that every start reports the same error first.
        let services = environment.keys.filter { $0.hasSuffix("_SERVICE_HOST") }
            .map { $0.dropLast("_SERVICE_HOST".count) }
        for (variable, value) in environment.sorted(by: { $0.key < $1.key })
        where variable.hasPrefix(ConfigurationKey.environmentPrefix)
            && !Self.clientVariables.contains(variable)
            && !services.contains(where: { Self.isSetByKubernetes(variable, value, service: $0) })
        {
            let origin = "environment variable \(variable)"
            let spelling = ConfigurationKey.environmentVariable(of:)
            if let name = Self.name(of: variable, spelling) {
                _ = apply(name, value, from: origin)
            } else if let prefix = ConfigurationKey.ownPrefixes.first(where: {
                variable.hasPrefix(spelling($0))
            }) {
                let problem = Self.unknownKeyMessage(below: prefix, \.environmentVariable)
                problems.append(ConfigurationError(origin: origin, problem: problem))
            } else if case let suggestion = Self.suggestion(for: variable, spelling),
                !suggestion.isEmpty
            {
                problems.append(
                    ConfigurationError(origin: origin, problem: "there is no such key" + suggestion)
                )
            } else {
                warnings.append("\(origin) is not used by Aviary")
            }
        }
    }

    /// Whether Kubernetes has set a variable for one of its services. For a service `aviary-http`,
    /// it sets `AVIARY_HTTP_SERVICE_HOST`, `AVIARY_HTTP_PORT` and others.
    private static func isSetByKubernetes(
        _ variable: String, _ value: String, service: Substring
    ) -> Bool {
        variable.hasPrefix(service + "_SERVICE_") || variable.hasPrefix(service + "_PORT_")
            || (variable == service + "_PORT" && value.contains("://"))
    }

    package mutating func read(arguments: [String]) throws(ConfigurationError) {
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
            _ = apply(name, value, from: flag)
        }
    }

    /// Applies one value, or notes its problem.
    ///
    /// - Returns: False for an unknown key. It may be a key of ZooKeeper, so it is ignored.
    private mutating func apply(_ name: String, _ value: String, from origin: String) -> Bool {
        func message(_ problem: String) -> ConfigurationError {
            ConfigurationError(
                origin: origin, key: name, value: Self.mayBeSecret(name) ? nil : value,
                problem: problem)
        }
        var refusal = ""
        for (text, remark) in interpretations(of: TypedValue(value), for: name) {
            do throws(BadValue) {
                if let text, try !store(name, text) { return false }
            } catch {
                refusal = error.problem
                continue
            }
            let remarks = [remark, text.flatMap { Self.key(name)?.warning($0) }]
            warnings += remarks.compactMap { $0.map { "\(message($0))" } }
            if text != nil { (origins[name], configuration.texts[name]) = (origin, value) }
            return true
        }
        problems.append(message(refusal))
        origins[name] = origin
        return true
    }

    /// What a value may mean, with a warning for each meaning. The first one that its key accepts
    /// counts. Nil leaves the key as it is.
    private func interpretations(of value: TypedValue, for name: String) -> [(String?, String?)] {
        var readings: [(String?, String?)] = [(value.literal, nil)]
        if Self.key(name)?.isPath == true {
            let (path, warning) = value.path(home: home)
            readings = [(path, warning)]
        } else if value.bare != value.literal {
            readings = [
                (value.literal, "quotes, blanks and # are a part of this value"),
                (value.bare, "is read without the quotes, blanks or comment around it"),
            ]
        }
        guard Self.key(name) != nil, let other = ZooKeeperInterpretation.of(name, value.bare) else {
            return readings
        }
        return readings + [(other.value, other.warning)]
    }

    /// - Returns: False for a key that is not Aviary's.
    private mutating func store(_ name: String, _ text: String) throws(BadValue) -> Bool {
        if let key = Self.key(name) {
            try key.apply(text, &configuration)
        } else if name.hasPrefix("authProvider.") {
            try Self.checkProvider(text)
        } else if try !applyMembershipKey(name, text) {
            let suggestion = Self.suggestion(for: name)
            if !suggestion.isEmpty, Self.counterparts[name] == nil {
                throw BadValue("there is no such key" + suggestion)
            }
            // Files that come with Kafka often have its keys, such as `log.dirs`.
            guard let prefix = ConfigurationKey.ownPrefixes.first(where: name.hasPrefix),
                prefix != "log."
            else { return false }
            throw BadValue(Self.unknownKeyMessage(below: prefix, \.name))
        }
        return true
    }

    /// Whether the value of a key must not be shown. The value of an unknown key such as
    /// `http.tokn` is hidden too, because the key may be a misspelled `http.token`.
    private static func mayBeSecret(_ name: String) -> Bool {
        if let key = key(name) { return key.isSecret }
        if !suggestion(for: name).isEmpty { return true }
        let family = name.lowercased().prefix { $0 != "." } + "."
        return ConfigurationKey.all.contains { $0.isSecret && $0.name.hasPrefix(family) }
    }

    /// Applies the value of a key `server.N`, `group.G` or `weight.N`. Returns false for other
    /// keys.
    private mutating func applyMembershipKey(_ name: String, _ value: String) throws(BadValue)
        -> Bool
    {
        do throws(MembershipError) {
            return try lines.read(name, value)
        } catch {
            throw BadValue(error.problem)
        }
    }

    package static func key(_ name: String) -> ConfigurationKey? {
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

    private static func unknownKeyMessage(
        below prefix: String, _ spelling: (ConfigurationKey) -> String
    ) -> String {
        let names = ConfigurationKey.all.filter { $0.name.hasPrefix(prefix) }.map(spelling)
        return "there is no such key; known keys: " + names.joined(separator: ", ")
    }

    /// Real keys of ZooKeeper whose work another key does here.
    private static let counterparts: [String: String] = [
        "admin.serverPort": "http.port", "metricsProvider.httpPort": "http.port",
    ]

    /// Names a key that differs only by capital letters, by one wrong, missing or moved letter, or
    /// by the prefix that it has as a property of Java.
    private static func suggestion(
        for name: String, _ spelling: (String) -> String = { $0 }
    ) -> String {
        let typed = Array(name.lowercased().trimmingPrefix("zookeeper.").utf8)
        let number = String(name.reversed().prefix { $0.isNumber }.reversed())
        // Without its `server` lines, each member would run alone.
        let keys = ConfigurationKey.all.map(\.name) + (number.isEmpty ? [] : ["server." + number])
        let similar = keys.map(spelling).first { key in
            let letters = Array(key.lowercased().utf8)
            guard key != name, abs(letters.count - typed.count) <= 1 else { return false }
            return letters.difference(from: typed).count <= 2
        }
        // Many guides have this key, but ZooKeeper ignores it too.
        let invented = name == "requireClientAuthScheme" ? "sessionRequireClientSASLAuth" : nil
        return (similar ?? invented ?? counterparts[name]).map { "; did you mean \($0)?" } ?? ""
    }
}

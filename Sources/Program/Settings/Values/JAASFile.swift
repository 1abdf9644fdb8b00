/// A JAAS file: sections such as `Server { module flag key="value" …; };`.
///
/// The grammar is Java's. Beyond it, a semicolon may be missing beside a closing brace or stand
/// between options, a line may begin with `#`, and a word may begin with a digit or contain `@`.
/// Messages never repeat a word, because it may be a password.
///
/// - Source: the JDK's `sun.security.provider.ConfigFile`.
struct JAASFile {
    struct Module {
        var name: String
        var options: [(key: String, value: String, line: Int)] = []
    }

    private let path: String
    private var sections: [String: [Module]] = [:]

    init(_ path: String, lines: [[UInt8]]) throws(ConfigurationError) {
        self.path = path
        var words = try JAASTokenizer(path, lines: lines)
        while !words.isAtEnd {
            let line = words.line
            let name = try words.text("the name of a section")
            try words.require("{")
            var modules: [Module] = []
            while !words.skip("}") { modules.append(try Self.module(&words)) }
            _ = words.skip(";")
            guard sections.updateValue(modules, forKey: name) == nil else {
                throw ConfigurationError(origin: "\(path):\(line)", problem: "repeats a section")
            }
        }
    }

    private static func module(_ words: inout JAASTokenizer) throws(ConfigurationError) -> Module {
        var module = Module(name: try words.text("the name of a login module, or }"))
        let flags = ["required", "requisite", "sufficient", "optional"]
        _ = try words.text("a flag such as required") {
            flags.contains($0.lowercased())
        }
        while !words.skip(";") || words.isAtOption, !words.isNext("}") {
            let key = try words.text("an option, or ;")
            try words.require("=")
            let line = words.line
            module.options.append((key, try words.text("a value in double quotes"), line))
        }
        return module
    }

    private func modules(in section: String) throws(ConfigurationError) -> [Module] {
        guard let modules = sections[section] else {
            throw ConfigurationError(origin: path, problem: "has no section \(section)")
        }
        return modules
    }

    /// The value of an option, unless Java would replace a part of it.
    private func literal(_ value: String, line: Int) throws(ConfigurationError) -> String {
        guard let start = value.firstRange(of: "${"), value[start.upperBound...].contains("}")
        else {
            return value
        }
        throw ConfigurationError(
            origin: "\(path):\(line)",
            problem: "${…} names a property of Java, which Aviary lacks: write the value itself")
    }

    /// The options `user_NAME="password"`. As in ZooKeeper, those of every module count.
    func passwords(in section: String) throws(ConfigurationError) -> [[UInt8]: [UInt8]] {
        var passwords: [[UInt8]: [UInt8]] = [:]
        let modules = try modules(in: section)
        for (key, value, line) in modules.flatMap(\.options) where key.hasPrefix("user_") {
            passwords[Array(key.utf8.dropFirst(5))] = Array(try literal(value, line: line).utf8)
        }
        return passwords
    }

    /// The options of the module for Kerberos; nil if there is none.
    func kerberos(in section: String) throws(ConfigurationError) -> (
        keytab: String, principal: String?
    )? {
        guard
            let module = try modules(in: section).first(where: {
                $0.name.hasSuffix(".Krb5LoginModule")
            })
        else { return nil }
        func option(_ key: String) throws(ConfigurationError) -> String? {
            guard let option = module.options.last(where: { $0.key == key }) else { return nil }
            return try literal(option.value, line: option.line)
        }
        guard let keytab = try option("keyTab"), let principal = try option("principal") else {
            throw ConfigurationError(
                origin: path, problem: "Krb5LoginModule needs the options keyTab and principal")
        }
        return (keytab.replacing(/^(?i)file:/, with: ""), principal == "*" ? nil : principal)
    }
}

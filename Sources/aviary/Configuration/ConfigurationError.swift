/// Why a configuration is refused: one line for the operator.
struct ConfigurationError: Error, Equatable, Sendable {
    /// Where the bad value comes from: `zoo.cfg:7`, `environment variable AVIARY_MYID`, `--myid`.
    var origin: String?
    /// Nil if the error is not about one key.
    var key: String?
    var value: String?
    /// What is wrong, and what is allowed.
    var problem: String
}

extension ConfigurationError: CustomStringConvertible {
    var description: String {
        let setting = key.map { key in value.map { "\(key)=\($0)" } ?? key }
        return [origin, setting, problem].compactMap(\.self).joined(separator: ": ")
    }
}

/// What is wrong with a value. `Draft` adds the key and the origin, and makes a
/// `ConfigurationError`.
struct BadValue: Error {
    let problem: String

    init(_ problem: String) { self.problem = problem }
}

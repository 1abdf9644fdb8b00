/// Why a configuration is refused: one line for each problem.
package struct ConfigurationError: Error, Equatable, Sendable {
    /// Where the bad value comes from: `zoo.cfg:7`, `environment variable AVIARY_MYID`, `--myid`.
    var origin: String?
    /// Nil if the error is not about one key.
    package var key: String?
    var value: String?
    /// What is wrong, and what is allowed.
    var problem: String
    /// The problems that were found after this one.
    var others: [ConfigurationError] = []
}

extension ConfigurationError: CustomStringConvertible {
    package var description: String {
        let setting = key.map { key in value.map { "\(key)=\($0)" } ?? key }
        let line = [origin, setting, problem].compactMap(\.self).joined(separator: ": ")
        return ([line] + others.map(\.description)).joined(separator: "\n")
    }
}

/// What is wrong with a value. `ConfigurationDraft` adds the key and the origin, and makes a
/// `ConfigurationError`.
package struct BadValue: Error {
    package let problem: String

    init(_ problem: String) { self.problem = problem }
}

/// The server's side of one login with a mechanism of SASL.
package protocol SASLExchange {
    /// Reads the client's next token.
    ///
    /// - Returns: The answer, and after the last token also the user.
    /// - Throws: Why the login has failed.
    mutating func step(_ token: [UInt8]) throws(SASLFailure) -> (answer: [UInt8]?, user: String?)
}

package struct SASLFailure: Error, CustomStringConvertible {
    /// For the operator.
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// DIGEST-MD5: a challenge, and the check of its response.
struct PasswordExchange: SASLExchange {
    let challenge: DigestMD5.Challenge
    let passwords: [[UInt8]: [UInt8]]
    var hasChallenged = false

    mutating func step(_ token: [UInt8]) throws(SASLFailure) -> (answer: [UInt8]?, user: String?) {
        guard exchange(&hasChallenged, with: true) else { return (challenge.token, nil) }
        guard let (user, proof) = challenge.check(response: token, passwords: passwords) else {
            throw SASLFailure("the user or the password is wrong")
        }
        return (proof, user)
    }
}

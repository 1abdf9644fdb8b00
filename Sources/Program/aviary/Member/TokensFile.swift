import Access
import Monitoring
import Node

/// What a node has last read from `http.tokens`.
struct TokensFile {
    /// Nil if the last attempt has failed.
    private var content: [UInt8]?
    /// Of the tokens in use.
    private(set) var digest: String = TokensFileEntries().digest
    private(set) var fault: MemberSetUp.Fault?

    /// - Returns: The tokens to use from now on; nil if the file has not changed.
    mutating func read(_ new: [UInt8]) -> TokensFileEntries? {
        guard exchange(&content, with: new) != new else { return nil }
        let principals = TokensFileEntries(parsing: new)
        (digest, fault) = (principals.digest, principals.mistakes.isEmpty ? nil : .tokensWrong)
        return principals
    }

    /// - Returns: Whether the attempt before has worked.
    mutating func recordReadFailure() -> Bool {
        fault = .tokensUnreadable
        return content.take() != nil
    }
}
